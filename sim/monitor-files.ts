// Moved.
export * from './monitor-process.ts';
