// Moved.
export * from '../../common/traffic-ops/cache-probes.ts';
