import { readFileSync } from 'node:fs';

/** Returns a document that Traffic Ops 8.0.2 has sent for a test CDN, in which no monitor is ONLINE. */
export const recordedDocument = (name: 'monitoring' | 'snapshot'): Buffer =>
  readFileSync(new URL(`recorded/${name}.json`, import.meta.url));
