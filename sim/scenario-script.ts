/** @deprecated Kept for code written for release b073774. Import from `index.ts`. */
export { planScenario, type ScenarioAction, type ScenarioOptions, type ScenarioStep } from './index.ts';
