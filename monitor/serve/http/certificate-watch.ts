// Moved.
export * from './listeners.ts';
