/** @deprecated Kept for code written for version 0.1.0. Import `playScenario` from `index.ts`. */
export { playScenario as direct, type ScenarioObserver as DirectorObserver } from './index.ts';
