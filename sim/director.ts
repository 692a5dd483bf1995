/** @deprecated Kept for code written for release b073774. Import `playScenario` from `index.ts`. */
export { playScenario as direct, type ScenarioObserver as DirectorObserver } from './index.ts';
