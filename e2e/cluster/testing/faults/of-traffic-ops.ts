import { setTimeout as sleep } from 'node:timers/promises';
import type { SimulatedCdn } from '../../../../sim/simulated-cdn.ts';
import type { SimulatedTrafficOps } from '../../../../sim/traffic-ops.ts';
import { withoutHalf } from '../../../../sim/without-half.ts';
import { type Fault, nothing } from './fault.ts';
import { deletePod } from './of-pods.ts';

/** Thirty polls of Traffic Ops. */
const lieMs = 15_000;

interface Lie {
  readonly name: string;
  readonly about: string;
  tell(trafficOps: SimulatedTrafficOps): unknown;
}

const lies: readonly Lie[] = [
  {
    name: 'older snapshot',
    about: 'it serves a snapshot that is a day older',
    tell(trafficOps) {
      const { snapshot } = trafficOps.content;
      const date = snapshot.stats.date - 86_400;
      trafficOps.serveVerbatim({ snapshot: { ...snapshot, stats: { ...snapshot.stats, date } } });
    },
  },
  {
    name: 'half of the caches gone',
    about: 'it serves a newer snapshot that lacks every other cache',
    tell: (trafficOps) => trafficOps.replace(withoutHalf(trafficOps.content)),
  },
  { name: 'down', about: 'it refuses connections', tell: (trafficOps) => trafficOps.setMode('refuse') },
  {
    name: 'garbage',
    about: 'every answer is the page of a gateway, with status 200',
    tell: (trafficOps) => trafficOps.setMode('garbage'),
  },
];

async function tellTheTruth({ trafficOps, world }: SimulatedCdn): Promise<void> {
  await trafficOps.setMode('up');
  trafficOps.replace(world);
}

/** Traffic Ops gives wrong answers for a while, then correct ones again. */
export const faultsOfTrafficOps = lies.map(
  ({ name, about, tell }): Fault => ({
    name: `Traffic Ops: ${name}`,
    about: `${about}; meanwhile a monitor is replaced, and the new one must answer correctly from its start`,
    takesMonitors: true,
    only: 'full',
    async run(stage) {
      const { cdn } = stage.ground;
      const [pod] = stage.readyPods();
      await tell(cdn.trafficOps);
      try {
        await sleep(lieMs);
        if (pod !== undefined) await deletePod(stage, pod);
      } finally {
        await tellTheTruth(cdn);
      }
      return nothing;
    },
  }),
);

/** Runs the fault while Traffic Ops cycles through bad responses, which starting monitors must reject. */
export const amongLies = (fault: Fault): Fault => ({
  ...fault,
  name: `${fault.name}, Traffic Ops lying`,
  about: `${fault.about}; meanwhile, faults of Traffic Ops: ${lies.map(({ name }) => name).join(', ')}`,
  only: 'short',
  async run(stage, length) {
    const { cdn } = stage.ground;
    let isOver = false;
    const lying = async (): Promise<void> => {
      for (let turn = 0; turn < lies.length || !isOver; turn++) {
        await tellTheTruth(cdn);
        await lies[turn % lies.length]?.tell(cdn.trafficOps);
        await sleep(lieMs);
      }
    };
    const told = lying();
    try {
      return await fault.run(stage, length);
    } finally {
      isOver = true;
      await told;
      await tellTheTruth(cdn);
    }
  },
});

/** Runs the short version of the fault while Traffic Ops refuses connections. */
export const withoutTrafficOps = (fault: Fault): Fault => ({
  ...fault,
  name: `${fault.name}, Traffic Ops down`,
  about:
    fault.only === 'short'
      ? `${fault.about}, while Traffic Ops refuses connections`
      : 'the short form, while Traffic Ops refuses connections',
  only: 'full',
  async run(stage) {
    const { trafficOps } = stage.ground.cdn;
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
