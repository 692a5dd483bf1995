// Moved.
export * from './delivery-service-lookup.ts';
