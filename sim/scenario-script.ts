/** @deprecated Kept for code written for version 0.1.0. Import from `index.ts`. */
export { planScenario, type ScenarioAction, type ScenarioOptions, type ScenarioStep } from './index.ts';
