// Moved.
export * from './credentials.ts';
