// Moved.
export * from './document.ts';
