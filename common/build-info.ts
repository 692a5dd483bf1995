// Moved.
export * from './program-info.ts';
