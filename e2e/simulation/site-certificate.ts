/** The certificate of all simulated sites. It is its own authority, and its Ed25519 key is all zeros. */
import { createPrivateKey } from 'node:crypto';

export const SITE_CERT = `-----BEGIN CERTIFICATE-----
MIIBQDCB86ADAgECAhQgLnflu2Xe/D4aEHvtNqnIpWgBUzAFBgMrZXAwFTETMBEG
A1UEAwwKc2ltdWxhdGlvbjAgFw0yNjEyMzAwNDQyMTZaGA8yMTI2MTIwNjA0NDIx
NlowFTETMBEGA1UEAwwKc2ltdWxhdGlvbjAqMAUGAytlcAMhADtqJ7zOtqQtYqOo
0CpvDXNlMhV3HeJDpjrASKGLWdopo1MwUTAdBgNVHQ4EFgQUjDDJfn/VRgzjuWLb
TNdYee7Nir0wHwYDVR0jBBgwFoAUjDDJfn/VRgzjuWLbTNdYee7Nir0wDwYDVR0T
AQH/BAUwAwEB/zAFBgMrZXADQQAu6vHGcUq61PQHoLh/NCaSBeCX5ea1RxMlJFbB
Tw9Q0lVMP/NvTe23s3p7hbAuAmTQ2T9zvrLX9B15X234pP8K
-----END CERTIFICATE-----`;

const key = Buffer.concat([Buffer.from('302e020100300506032b657004220420', 'hex'), Buffer.alloc(32)]);

export const SITE_KEY = createPrivateKey({ key, format: 'der', type: 'pkcs8' })
  .export({ format: 'pem', type: 'pkcs8' })
  .toString();
