// Moved.
export * from './news-listener.ts';
