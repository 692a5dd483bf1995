// Moved.
export * from './exchange.ts';
