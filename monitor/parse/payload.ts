/** @deprecated Kept for formats written for version 0.1.0. Import from `format-api.ts`. */
export * from './cache-body.ts';
export * from './content-type.ts';
export * from './json-value.ts';
export * from './limits.ts';
export * from './payload-fields.ts';
export * from './payload-format.ts';
export * from './speed.ts';
export * from './timestamp.ts';
