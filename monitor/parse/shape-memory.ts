// Moved.
export * from './fast-json/shape-memory.ts';
