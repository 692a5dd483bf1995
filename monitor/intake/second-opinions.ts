// Moved.
export * from '../distributed/reachability/second-opinions.ts';
