// Moved.
export * from '../payloads.ts';
