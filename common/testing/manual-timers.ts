// Moved.
export * from './manual-time.ts';
