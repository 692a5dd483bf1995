// Moved.
export * from './text.ts';
