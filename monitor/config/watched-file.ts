// Moved.
export * from './text-file.ts';
