// Moved.
export * from './session.ts';
