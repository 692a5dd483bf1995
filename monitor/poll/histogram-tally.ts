// Moved.
export * from './cache-poller.ts';
