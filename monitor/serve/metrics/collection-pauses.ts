// Moved.
export * from '../process-stats.ts';
