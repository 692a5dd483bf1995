import Type from 'typebox';
import { fields, flag, HTTP_URL, text } from './schema-kinds.ts';

/** The name of an object of this kind. */
export const objectName = (kind: string) =>
  text({
    description: `${kind} name.`,
    maxLength: 253,
    form: {
      pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$',
      message: `must be the name of a ${kind}: lower-case letters, digits, - and .`,
    },
  });

export const trafficOpsSchema = fields(
  {
    url: Type.Optional(
      text({
        description:
          "Traffic Ops URL. Needs secretRef or clientCertificateSecretRef. Default: the operator's.",
        maxLength: 1024,
        form: HTTP_URL,
      }),
    ),
    secretRef: Type.Optional(
      fields(
        { name: objectName('Secret') },
        {
          description:
            'Secret in this namespace with username and password. Unless the chart defines this group, its key url must list the URL.',
        },
      ),
    ),
    clientCertificateSecretRef: Type.Optional(
      fields(
        { name: objectName('Secret') },
        {
          description:
            "Like secretRef, but with tls.crt and tls.key. The certificate's UID is the Traffic Ops user. Renewals need no restart. Broken in Traffic Ops 8.0.0 to 8.0.2.",
        },
      ),
    ),
    caConfigMapRef: Type.Optional(
      fields(
        {
          name: objectName('ConfigMap'),
          key: text({
            description: 'Key with PEM certificates.',
            maxLength: 253,
            form: { pattern: '^[-._a-zA-Z0-9]+$', message: 'must be a key of a ConfigMap' },
            default: 'ca.crt',
          }),
        },
        {
          description: 'ConfigMap in this namespace with CAs to trust instead of the defaults.',
        },
      ),
    ),
    insecure: flag({ description: 'Skip certificate verification.', default: false }),
  },
  {
    description: "Overrides the operator's Traffic Ops.",
    rules: [
      {
        rule: '!has(self.url) || has(self.secretRef) || has(self.clientCertificateSecretRef)',
        message:
          'url needs secretRef or clientCertificateSecretRef: the credentials of the operator are not sent to another Traffic Ops',
      },
      {
        rule: '!(has(self.secretRef) && has(self.clientCertificateSecretRef))',
        message:
          'secretRef and clientCertificateSecretRef exclude each other: log in with a password or a certificate',
      },
      {
        rule: "!has(self.url) || self.url.startsWith('https:') || !has(self.clientCertificateSecretRef)",
        message: 'clientCertificateSecretRef needs an https url',
      },
      {
        rule: '!(self.insecure && has(self.caConfigMapRef))',
        message: 'insecure and caConfigMapRef exclude each other: with insecure no certificate is checked',
      },
      {
        rule: "!has(self.url) || self.url.startsWith('https:') || !(self.insecure || has(self.caConfigMapRef))",
        message: 'insecure and caConfigMapRef need an https url: with http there is no certificate',
      },
    ],
  },
);
