// Moved.
export * from './traffic-ops-http.ts';
