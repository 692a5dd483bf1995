// Moved.
export * from './cache-plan.ts';
