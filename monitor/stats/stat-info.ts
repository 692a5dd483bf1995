// Moved.
export * from './computed-stats.ts';
