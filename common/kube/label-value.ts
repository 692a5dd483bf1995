// Moved.
export * from './objects.ts';
