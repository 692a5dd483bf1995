// Moved.
export * from './closest.ts';
