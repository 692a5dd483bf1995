import type { Plugin } from 'rolldown';

const HTTP = '\0http';

/** Makes the built programs start more quickly, and with less memory. */
export const leanBundle: Plugin = {
  name: 'lean-bundle',
  // An `import` of `node:http` reads all its exports, and `WebSocket` makes Node.js load its own copy of undici.
  resolveId: (source) => (source === 'http' || source === 'node:http' ? HTTP : null),
  load: (id) => (id === HTTP ? "module.exports = process.getBuiltinModule('node:http');" : null),
  // V8 keeps the text of each file, with two bytes per character if a single one is not ASCII.
  renderChunk: (code) =>
    code.replace(/[\u0080-\uffff]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`),
};
