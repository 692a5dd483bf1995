// Moved.
export * from './snapshot-seed.ts';
