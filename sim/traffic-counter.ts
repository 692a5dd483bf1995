/** @deprecated Kept for code written for version 0.1.0. Import from `index.ts`. */
export { TrafficCounter } from './index.ts';
