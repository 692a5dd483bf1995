// Moved.
export * from './verdict.ts';
