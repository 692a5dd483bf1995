// Moved.
export * from './history/stat-history.ts';
