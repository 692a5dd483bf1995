import Type from 'typebox';
import { fields, flag, HTTP_URL, text } from './schema-kinds.ts';

const objectName = (kind: string) =>
  text({
    description: `Name of the ${kind}.`,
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
        description: 'URL of Traffic Ops. The default is the URL that the operator uses.',
        maxLength: 1024,
        form: HTTP_URL,
      }),
    ),
    secretRef: Type.Optional(
      fields(
        { name: objectName('Secret') },
        {
          description:
            'Secret in the namespace of the group with the keys username and password. Needed with url, because the credentials of the operator are not sent to another Traffic Ops. If the values of the chart do not have this group, the key url of the Secret has to contain that URL.',
        },
      ),
    ),
    caConfigMapRef: Type.Optional(
      fields(
        {
          name: objectName('ConfigMap'),
          key: text({
            description: 'Key of the ConfigMap that holds the certificates, in PEM.',
            maxLength: 253,
            form: { pattern: '^[-._a-zA-Z0-9]+$', message: 'must be a key of a ConfigMap' },
            default: 'ca.crt',
          }),
        },
        {
          description:
            'ConfigMap in the namespace of the group with the certificate authorities to trust for Traffic Ops, instead of the usual ones.',
        },
      ),
    ),
    insecure: flag({ description: 'Whether to accept any certificate of Traffic Ops.', default: false }),
  },
  {
    description: 'The Traffic Ops that this group uses. The default is the one that the operator uses.',
    rules: [
      {
        rule: '!has(self.url) || has(self.secretRef)',
        message: 'url needs secretRef: the credentials of the operator are not sent to another Traffic Ops',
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
