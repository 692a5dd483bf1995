// Moved.
export * from './history/cache-history.ts';
