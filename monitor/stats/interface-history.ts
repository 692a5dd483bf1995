// Moved.
export * from './history/entries.ts';
