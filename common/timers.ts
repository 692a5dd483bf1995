// Moved.
export * from './time.ts';
