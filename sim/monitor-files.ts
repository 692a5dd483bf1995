/** @deprecated Kept for code written for version 0.1.0. Import from `index.ts`. */
export { type MonitorFiles, writeMonitorFiles } from './index.ts';
