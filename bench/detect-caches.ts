// Serves the simulated caches in its argument, each on its own socket, so that they die with this process.
// It sends its parent the number of health polls so far: once it listens, and then after each message.
import { CacheConnection } from '../sim/cache-farm.ts';
import { listenOn } from '../sim/listening.ts';
import { SimulatedCache } from '../sim/simulated-cache.ts';
import type { WorldCache } from '../sim/world-parts.ts';

// Counters must continue after a restart, as those of a machine's interface do.
const context = { now: Date.now, later: () => {}, cacheOfHost: () => undefined };
const descriptions: readonly WorldCache[] = JSON.parse(process.argv[2] ?? '');
const caches = await Promise.all(
  descriptions.map(async (description) => {
    const cache = new SimulatedCache(description, {}, 0n, 0);
    const server = await listenOn(description.address, description.port);
    server.on('connection', (socket) => {
      // A monitor may close the connection at any time.
      socket.on('error', () => {});
      new CacheConnection(socket, cache, context);
    });
    return cache;
  }),
);
const report = () => process.send?.(caches.reduce((sum, { healthPolls }) => sum + healthPolls, 0));
process.on('message', report);
report();
