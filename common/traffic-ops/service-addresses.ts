// Moved.
export * from './cache-probes.ts';
