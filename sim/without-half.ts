// Moved.
export * from './traffic-ops.ts';
