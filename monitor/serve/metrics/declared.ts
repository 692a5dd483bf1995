// Moved.
export * from './definitions.ts';
