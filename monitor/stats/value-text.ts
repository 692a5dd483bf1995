// Moved.
export * from '../health/go-numbers.ts';
