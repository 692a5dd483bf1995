// Moved.
export * from '../history/recent-polls.ts';
