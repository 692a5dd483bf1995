// Moved.
export * from './registry.ts';
