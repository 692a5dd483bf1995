// Moved.
export * from './poll-evaluation.ts';
