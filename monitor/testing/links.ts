import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { AssignedGroup } from '../../common/assignment/document.ts';
import { groupName, monitorName } from '../../common/ids.ts';
import { Lifetime } from '../../common/lifetime.ts';
import { RAW_VERDICTS } from '../api/paths.ts';
import type { MonitorContext, MonitorParts } from '../fleet/context.ts';
import { LegacyMode } from '../fleet/legacy-mode.ts';
import { Links } from '../fleet/links/links.ts';
import type { FailuresOf } from '../fleet/links/member-rotation.ts';
import { LinkPoller, type VerdictTopic } from '../fleet/peering/link-poller.ts';
import { Peering, type PeeringConfig } from '../fleet/peering/peering.ts';
import { USUAL_PACE } from '../fleet/verdicts/pace.ts';
import type { AvailabilityEvent } from '../health/events.ts';
import type { CachePlan } from '../pipeline/cache-plan.ts';
import { TestStates } from './test-states.ts';

/** Returns the links of monitor `tm-0` in group `own`. They close when the test ends. */
export function linksOf(
  t: TestContext,
  groups: readonly AssignedGroup[] = [],
  failuresOf: FailuresOf = () => 0,
): Links {
  const links = new Links({ self: monitorName('tm-0'), userAgent: 'traffic_monitor/1.2.3', failuresOf });
  links.apply(groups, groupName('own'));
  t.after(() => links.client.close());
  return links;
}

/** Returns a lifetime that ends with the test. */
export function lifetimeOf(t: TestContext): Lifetime {
  const lifetime = new Lifetime(assert.ifError);
  t.after(() => lifetime.disposeAsync());
  return lifetime;
}

/** Returns a poller of these links. Unless `topic` says otherwise, it asks for `?raw` and ignores the answers. */
export function pollerOf(t: TestContext, links: Links, topic: Partial<VerdictTopic> = {}): LinkPoller {
  const usual = { seed: 'tm-0', pace: USUAL_PACE, verdictsPath: () => RAW_VERDICTS, receive: () => true };
  const options = { userAgent: 'traffic_monitor/1.2.3', links, onFault: assert.ifError };
  return lifetimeOf(t).own(new LinkPoller(options, { ...usual, ...topic }));
}

/** Returns the legacy mode of a monitor without caches, which polls its peers until the test ends. */
export function legacyModeOf(t: TestContext) {
  const events: AvailabilityEvent[] = [];
  const onEvent = (event: AvailabilityEvent): void => void events.push(event);
  const { tracked: states, combined, moved } = new TestStates();
  const peering = new Peering(onEvent);
  const ignore = (): void => {};
  const context = {
    self: 'tm-a',
    userAgent: 'tm',
    lifetime: lifetimeOf(t),
    onEvent,
    onFault: assert.ifError,
  };
  const others = { olderPeers: { review: ignore }, causes: { starts: { receiveEtag: ignore } } };
  const mode = new LegacyMode(
    context as unknown as MonitorContext,
    { states, combined, moved, peering, delay: { ms: 0 }, ...others } as unknown as MonitorParts,
  );
  const caches = { health: { deliveryServices: [] }, settings: { healthProtocol: 'optimistic' } };
  const apply = (peers: PeeringConfig): void => {
    peering.apply(peers);
    mode.apply({ peers, ownNetwork: null, caches: caches as unknown as CachePlan }, new Map(), Date.now());
  };
  void mode.start();
  return { mode, peering, events, apply };
}
