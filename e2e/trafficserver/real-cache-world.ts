import { buildWorld, type World, type WorldOptions } from '../../sim/world.ts';

/** Describes a CDN whose only cache is a real program on loopback, which reports this interface. */
export function worldOfRealCache(interfaceName: string, options: WorldOptions): World {
  const world = buildWorld({
    cachegroups: 1,
    edges: 1,
    deliveryServices: 1,
    oneAddress: '127.0.0.1',
    ...options,
  });
  const trafficServers = world.monitoring.trafficServers.map((server) => ({
    ...server,
    interfaces: server.interfaces.map((one) => ({ ...one, name: interfaceName })),
  }));
  return { ...world, monitoring: { ...world.monitoring, trafficServers } };
}
