// Moved.
export * from './payload-stats.ts';
