// Moved.
export * from './group-statistics.ts';
