// Moved.
export * from './events.ts';
