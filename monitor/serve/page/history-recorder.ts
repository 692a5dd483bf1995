// Moved.
export * from '../web-ui/history.ts';
