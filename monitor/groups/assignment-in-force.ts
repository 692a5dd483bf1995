// Moved.
export * from '../distributed/assignment/offers.ts';
