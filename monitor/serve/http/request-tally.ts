// Moved.
export * from './request-counters.ts';
