/** The simulator's public interface: see README.md in this folder. Names may be added, but never removed. */
export { cachegroupName, cacheName, cdnName, groupName, monitorName } from '../common/ids.ts';
export { CacheFarm } from './cache-farm.ts';
export {
  type LocalGroup,
  LocalOperator,
  type ObservedGroup,
  type OperatorTimes,
  type ReconcileResult,
} from './demo/local-operator.ts';
export { type MonitorFiles, writeMonitorFiles } from './monitor-process.ts';
export { type RouterOptions, SimulatedRouter } from './router/simulated-router.ts';
export type { CachegroupTraffic, RoutedCache } from './router/traffic-model.ts';
export {
  planScenario,
  playScenario,
  type ScenarioAction,
  type ScenarioObserver,
  type ScenarioOptions,
  type ScenarioStep,
} from './scenario.ts';
export { type Behaviour, type CacheState, healthy, TrafficCounter } from './simulated-cache.ts';
export { SimulatedCdn } from './simulated-cdn.ts';
export { SimulatedTrafficOps } from './traffic-ops.ts';
export { buildWorld } from './world.ts';
