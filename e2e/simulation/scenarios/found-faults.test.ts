/**
 * The seeds that have found a fault, each below a comment that names it. A change to what the simulation draws gives a
 * seed another CDN, so give each fault a scenario too.
 */

import { testSeeds } from '../seed-tests.ts';

testSeeds(
  'crashes',
  // A stall dates a refusal back, so that an answer from before the outage confirms it.
  [1110138],
);

testSeeds(
  'sequences',
  [
    // A takeover drops the second opinions that are running, and a stalled monitor never retries them.
    410149,
    // With `pessimistic`, a failure that was confirmed before an outage counts after it.
    410267, 740159,
    // A restarted stand-in serves a cache before it knows both IP families.
    410497,
    // A group waits for a regular poll beyond its uplink, and probes only a near cachegroup.
    520147, 740403,
    // A busy deputy puts its polls off, although the failures of an older poller decide nothing.
    520261,
    // A cut-off group counts only the silent cachegroups whose distance it has measured.
    520268, 740307,
    // A probe that has waited for the uplink prolongs later waits.
    630125, 740487,
    // With `pessimistic`, the failures of a legacy monitor that do not count keep the deputies from polling.
    630432,
  ],
);

testSeeds(
  'mixed',
  [
    // Nothing ends a last state.
    3,
    // Facts are applied in the wrong order, or read from a status text.
    5,
    // The result of one IP family counts for the other.
    15,
    // A starting monitor serves verdicts too early.
    225,
    // A verdict returns from another monitor as evidence.
    305,
    // A poll that measures less overrules the owner.
    386,
    // A legacy or Go owner that loses its path takes healthy caches down in groups that reach them.
    60, 214, 216, 669,
    // A legacy or Go member keeps a delivery service up above its limit.
    183, 325, 345,
    // A monitor that reaches only slow, distant caches answers 503.
    540,
    // Failed statistics of a firewalled legacy member replace the owner's.
    50226,
    // A stand-in's first poll has no rate, and lifts an overload on a legacy owner.
    60192,
    // A starting legacy monitor takes a cache down before it has tried the other IP family.
    60213,
    // An older owner that missed the end of a maintenance keeps the cache ADMIN_DOWN; `exceptions.ts` allows that.
    1742190759,
    // The old ADMIN_DOWN of a legacy monitor decides an IP family that the owner does not poll.
    910011,
    // A member that restarts during a handover misses the traffic of the caches that the other members still poll.
    895085,
    // A cache that has moved and is not running stays up, because its owner cannot confirm its own network.
    895096,
    // A monitor that cannot reach a moved cache serves its last state as if it were measured.
    896041,
    // The simulation expects a status from a held snapshot that lacks the cache.
    895017,
    // The simulation expects a verdict from a group that sees the same as if it could not connect out.
    895066,
    // A restarted owner serves a cache while one IP family awaits its second opinions.
    520146,
    // A dead cache moves to a new cachegroup of a dead owner, and keeps its old state.
    630016,
    // A site's caches are taken over between its first response and the next tick.
    630026,
  ],
);

testSeeds(
  'groups',
  [
    // A cache with two IP families dies with its group, and is found late.
    1041, 50188, 60097,
    // A group that is cut off becomes the stand-in for a dead site.
    1742191127,
    // The failed second opinion of a monitor behind a firewall outdates another's answer.
    920008,
  ],
);

testSeeds(
  'sites',
  [
    // The simulation expects news of a cache through a monitor whose snapshot lacks it.
    1742190595,
    // Old statuses get the date of a snapshot that arrives between two requests.
    1742190680,
    // The last group of a site keeps a dead site in use, although the caches of its dead neighbour answer.
    520032,
    // A cut-off monitor counts a failure from before its own last answer.
    630034,
  ],
);

testSeeds(
  'outages',
  [
    // A restarting older owner is taken for silent.
    93,
    // All probes of a cachegroup go to its one cache with a firewall.
    98,
    // A last state that is a failure makes a later 403 count.
    147,
    // A cut-off site with most of the caches keeps answering.
    257,
    // With `pessimistic`, no monitor polls the dead caches of a site that cannot connect out.
    896107,
    // The simulation compares the time of a death with a router that had avoided the cache already.
    895052, 895101,
    // The simulation expects a minimum to keep a slow cache after its neighbours have recovered.
    895081, 895186,
    // Behind firewalls, an owner whose caches are all dead answers 503 for good beside older monitors.
    520001,
  ],
);

testSeeds(
  'snapshots',
  [
    // The statuses of a newer snapshot take a renamed cache for OFFLINE.
    367,
    // An owner whose caches all have a closed port cannot confirm its failures.
    149,
    // CrStates for peers keeps the former name of a cache.
    1029,
    // The caches of a dead group outweigh the failed trial of its stand-in.
    1076,
  ],
);
