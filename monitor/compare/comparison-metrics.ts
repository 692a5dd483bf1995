// Moved.
export * from './comparison-report.ts';
