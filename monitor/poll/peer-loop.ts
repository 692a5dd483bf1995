// Moved.
export * from './peer-poller.ts';
