// Moved.
export * from './readiness-gate.ts';
