// Moved.
export * from './monitor-client.ts';
