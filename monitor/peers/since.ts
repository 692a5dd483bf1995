// Moved.
export * from './peer-states.ts';
