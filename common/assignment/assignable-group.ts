// Moved.
export * from './plan.ts';
