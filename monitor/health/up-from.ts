// Moved.
export * from './cache-state.ts';
