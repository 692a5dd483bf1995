// Moved.
export * from './received-reports.ts';
