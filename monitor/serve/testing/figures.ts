// Moved.
export * from './monitor-state.ts';
