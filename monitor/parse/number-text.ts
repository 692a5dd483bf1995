/** @deprecated Kept for formats written for version 0.1.0. Import from `format-api.ts`. */
export * from './numbers.ts';
