/** @deprecated Kept for formats written for release b073774. Import from `format-api.ts`. */
export * from './numbers.ts';
