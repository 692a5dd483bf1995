// Moved.
export * from './strings.ts';
