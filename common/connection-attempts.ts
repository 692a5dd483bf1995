// Moved.
export * from './http/connections.ts';
