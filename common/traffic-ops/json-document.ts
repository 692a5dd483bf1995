// Moved.
export * from '../json/document.ts';
