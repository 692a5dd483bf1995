// Moved.
export * from './member-lease.ts';
