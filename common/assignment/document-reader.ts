// Moved.
export * from './decode-document.ts';
