// Moved.
export * from './response-body.ts';
