// Moved.
export * from './url.ts';
