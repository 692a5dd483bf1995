// Moved.
export * from './settings.ts';
