// Moved.
export * from './slicer.ts';
