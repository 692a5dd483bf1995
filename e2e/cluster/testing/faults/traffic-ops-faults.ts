import { setTimeout as sleep } from 'node:timers/promises';
import type { SimulatedCdn } from '../../../../sim/simulated-cdn.ts';
import { type SimulatedTrafficOps, withoutHalf } from '../../../../sim/traffic-ops.ts';
import { type Fault, noFailures } from './fault.ts';
import { deletePod } from './pod-faults.ts';

/** At least five polls of Traffic Ops. */
const badResponseMs = 15_000;

interface BadResponse {
  readonly name: string;
  readonly about: string;
  inject(trafficOps: SimulatedTrafficOps): unknown;
}

const badResponses: readonly BadResponse[] = [
  {
    name: 'older snapshot',
    about: 'it serves a snapshot that is a day older',
    inject(trafficOps) {
      const { snapshot } = trafficOps.content;
      const date = snapshot.stats.date - 86_400;
      trafficOps.serveVerbatim({ snapshot: { ...snapshot, stats: { ...snapshot.stats, date } } });
    },
  },
  {
    name: 'half of the caches gone',
    about: 'it serves a newer snapshot that lacks every other cache',
    inject: (trafficOps) => trafficOps.replace(withoutHalf(trafficOps.content)),
  },
  { name: 'down', about: 'it refuses connections', inject: (trafficOps) => trafficOps.setMode('refuse') },
  {
    name: 'garbage',
    about: 'every response is a gateway error page with status 200',
    inject: (trafficOps) => trafficOps.setMode('garbage'),
  },
];

async function restoreTrafficOps({ trafficOps, world }: SimulatedCdn): Promise<void> {
  await trafficOps.setMode('up');
  trafficOps.replace(world);
}

/** Traffic Ops gives wrong answers for a while, then correct ones again. */
export const trafficOpsFaults = badResponses.map(
  ({ name, about, inject }): Fault => ({
    name: `Traffic Ops: ${name}`,
    about,
    stopsMonitors: true,
    only: 'full',
    async run(stage) {
      const { cdn } = stage.fixture;
      const [pod] = stage.readyPods();
      await inject(cdn.trafficOps);
      try {
        await stage.keepFault(badResponseMs);
        if (pod !== undefined) await deletePod(stage, pod);
      } finally {
        await restoreTrafficOps(cdn);
      }
      return noFailures;
    },
  }),
);

/** Runs the fault while Traffic Ops cycles through bad responses, which starting monitors must reject. */
export const withBadTrafficOps = (fault: Fault): Fault => ({
  ...fault,
  name: `${fault.name}, Traffic Ops lying`,
  about: `${fault.about}; meanwhile, faults of Traffic Ops: ${badResponses.map(({ name }) => name).join(', ')}`,
  only: 'short',
  async run(stage, length) {
    const { cdn } = stage.fixture;
    let isOver = false;
    const cycle = async (): Promise<void> => {
      for (let turn = 0; turn < badResponses.length || !isOver; turn++) {
        await restoreTrafficOps(cdn);
        await badResponses[turn % badResponses.length]?.inject(cdn.trafficOps);
        await sleep(badResponseMs);
      }
    };
    const cycling = cycle();
    try {
      return await fault.run(stage, length);
    } finally {
      isOver = true;
      await cycling;
      await restoreTrafficOps(cdn);
    }
  },
});

/** Runs the short version of the fault while Traffic Ops refuses connections. */
export const withoutTrafficOps = (fault: Fault): Fault => ({
  ...fault,
  name: `${fault.name}, Traffic Ops down`,
  // The report explains these variants once.
  about: fault.only === 'short' ? fault.about : '',
  only: 'full',
  async run(stage) {
    const { trafficOps } = stage.fixture.cdn;
    await trafficOps.setMode('refuse');
    try {
      const allowed = await fault.run(stage, 'short');
      await stage.settle();
      return allowed;
    } finally {
      await trafficOps.setMode('up');
    }
  },
});
