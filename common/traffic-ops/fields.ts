// Moved.
export * from '../json/fields.ts';
