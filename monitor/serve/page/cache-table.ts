// Moved.
export * from '../web-ui/caches.ts';
