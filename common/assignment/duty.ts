// Moved.
export * from './group-activity.ts';
