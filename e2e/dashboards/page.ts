// Moved.
export * from './panel-queries.ts';
