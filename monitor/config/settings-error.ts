// Moved.
export * from './read-keys.ts';
