// Moved.
export * from './change-log.ts';
