// Moved.
export * from './simulated-cache.ts';
