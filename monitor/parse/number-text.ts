// Moved.
export * from './numbers.ts';
