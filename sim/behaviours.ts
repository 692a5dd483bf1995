/** @deprecated Kept for code written for release b073774. Import from `index.ts`. */
export { type Behaviour, healthy } from './index.ts';
