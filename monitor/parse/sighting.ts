// Moved.
export * from './second-opinion.ts';
