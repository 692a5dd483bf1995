// Moved.
export * from './log.ts';
