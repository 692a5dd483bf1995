// Moved.
export * from './service-statistics.ts';
