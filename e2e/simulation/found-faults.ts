import type { Kind } from './random-cdn.ts';

/** `scenario` is part of the title of a test in CI, or null if the fault was the simulation's own. */
type FoundFault = readonly [kind: Kind, seeds: readonly number[], scenario: string | null];

/**
 * The seeds that have found a fault, each below a comment that names it. A change to what the simulation draws gives a
 * seed another CDN, so only the scenario guards against the fault, and the seeds run only with `FULL=yes`.
 */
export const foundFaults: readonly FoundFault[] = [
  // A stall dates a refusal back, so that an answer from before the outage confirms it.
  ['crashes', [1110138], 'a refusal that a stall has dated back is not confirmed'],
  // A takeover drops the second opinions that are running, and a stalled monitor never retries them.
  ['sequences', [410149], 'a dark site is down within 30 s although all monitors stall'],
  // With `pessimistic`, a failure that was confirmed before an outage counts after it.
  ['sequences', [410267, 740159], 'neither do its failures from before it was cut off'],
  // A restarted stand-in serves a cache before it knows both IP families.
  ['sequences', [410497], 'a restarted stand-in serves a cache only once it knows both'],
  // A group waits for a regular poll beyond its uplink, and probes only a near cachegroup.
  ['sequences', [520147, 740403], 'one group needs no regular poll beyond its uplink'],
  // A busy deputy puts its polls off, although the failures of an older poller decide nothing.
  ['sequences', [520261], 'so is a cache whose owner has died, if only a monitor in legacy mode'],
  // A cut-off group counts only the silent cachegroups whose distance it has measured.
  ['sequences', [520268, 740307], 'cut-off groups take nothing down, although firewalls'],
  // A probe that has waited for the uplink prolongs later waits.
  ['sequences', [630125, 740487], 'a probe that has waited for the uplink prolongs no later wait'],
  // With `pessimistic`, the failures of a legacy monitor that do not count keep the deputies from polling.
  ['sequences', [630432], 'a cache whose owner has died goes down, although a monitor in legacy mode'],
  // Nothing ends a last state.
  ['mixed', [3], 'a last state ends'],
  // Facts are applied in the wrong order, or read from a status text.
  ['mixed', [5], 'a status in a held-back snapshot applies on top of a snapshot'],
  // The result of one IP family counts for the other.
  ['mixed', [15], 'keeps a cache only over the family that answers'],
  // A starting monitor serves verdicts too early.
  ['mixed', [225], 'before a restarted monitor serves one from a'],
  // A verdict returns from another monitor as evidence.
  ['mixed', [305], 'verdict does not come back over the routes of Go'],
  // A poll that measures less overrules the owner.
  ['mixed', [386], 'a stand-in without rates lifts no overload'],
  // A legacy or Go owner that loses its path takes healthy caches down in groups that reach them.
  ['mixed', [60, 214, 216, 669], 'second opinions lift no overload when an owner in mode'],
  // A legacy or Go member keeps a delivery service up above its limit.
  ['mixed', [183, 325, 345], 'a member in legacy mode behind a firewall erases no traffic'],
  // A monitor that reaches only slow, distant caches answers 503.
  ['mixed', [540], 'keeps answering, if it reaches slow, distant ones'],
  // Failed statistics of a firewalled legacy member replace the owner's.
  ['mixed', [50226], 'a member in legacy mode behind a firewall erases no traffic'],
  // A stand-in's first poll has no rate, and lifts an overload on a legacy owner.
  ['mixed', [60192], 'a stand-in without rates lifts no overload'],
  // A starting legacy monitor takes a cache down before it has tried the other IP family.
  ['mixed', [60213], 'a starting monitor in legacy mode tries both IP families'],
  // An older owner that missed the end of a maintenance keeps the cache ADMIN_DOWN; `exceptions.ts` allows that.
  ['mixed', [1742190759], 'ADMIN_DOWN counts until that owner gets the snapshot'],
  // The old ADMIN_DOWN of a legacy monitor decides an IP family that the owner does not poll.
  ['mixed', [910011], 'old ADMIN_DOWN decides no IP family'],
  // A member that restarts during a handover misses the traffic of the caches that the other members still poll.
  ['mixed', [895085], 'only that member polls a cache'],
  // A cache that has moved and is not running stays up, because its owner cannot confirm its own network.
  ['mixed', [895096], 'take an unconfirmed failure after the end of a last state'],
  // A monitor that cannot reach a moved cache serves its last state as if it were measured.
  ['mixed', [896041], 'if no monitor reaches it, like a cache with a last known state'],
  // The simulation expects a status from a held snapshot that lacks the cache.
  ['mixed', [895017], null],
  // The simulation expects a verdict from a group that sees the same as if it could not connect out.
  ['mixed', [895066], null],
  // A restarted owner serves a cache while one IP family awaits its second opinions.
  ['mixed', [520146], 'so does a restarted owner that loses its path'],
  // A dead cache moves to a new cachegroup of a dead owner, and keeps its old state.
  ['mixed', [630016], 'goes down if its owner is dead'],
  // A site's caches are taken over between its first response and the next tick.
  ['mixed', [630026], 'fails over at once if it is a site that this monitor has never heard'],
  // A cache with two IP families dies with its group, and is found late.
  ['groups', [1041, 50188, 60097], 'with two IP families, and a monitor that has just died'],
  // A group that is cut off becomes the stand-in for a dead site.
  ['groups', [1742191127], 'a group that is cut off is not the stand-in for a dead one'],
  // The failed second opinion of a monitor behind a firewall outdates another's answer.
  ['groups', [920008], 'outlasts the failure of a deputy behind a firewall'],
  // The simulation expects news of a cache through a monitor whose snapshot lacks it.
  ['sites', [1742190595], null],
  // Old statuses get the date of a snapshot that arrives between two requests.
  ['sites', [1742190680], 'a snapshot between the two requests of a poll'],
  // The last group of a site keeps a dead site in use, although the caches of its dead neighbour answer.
  ['sites', [520032], 'a distant site goes down although the neighbouring group has died too'],
  // A cut-off monitor counts a failure from before its own last answer.
  ['sites', [630034], 'a group that is cut off just after its second opinion'],
  // A restarting older owner is taken for silent.
  ['outages', [93], 'answers 503 while it starts is not taken for silent'],
  // All probes of a cachegroup go to its one cache with a firewall.
  ['outages', [98], 'is not suspected if only one cache blocks the probes'],
  // A last state that is a failure makes a later 403 count.
  ['outages', [147], 'does not follow from a last state that came from a failure'],
  // A cut-off site with most of the caches keeps answering.
  ['outages', [257], 'and has most caches itself refuses routers only if'],
  // With `pessimistic`, no monitor polls the dead caches of a site that cannot connect out.
  ['outages', [896107], 'has its failing caches polled by the others'],
  // The simulation compares the time of a death with a router that had avoided the cache already.
  ['outages', [895052, 895101], null],
  // The simulation expects a minimum to keep a slow cache after its neighbours have recovered.
  ['outages', [895081, 895186], null],
  // Behind firewalls, an owner whose caches are all dead answers 503 for good beside older monitors.
  ['outages', [520001], 'takes its caches down, if firewalls keep it from all others'],
  // A group asks a Go monitor that was down only after a long pause, and applies the defaults beside it.
  ['peaks', [112], 'as soon as a Go monitor returns from a long outage'],
  // A starting monitor serves a full cache over the IP family of its first poll, which has no rate.
  ['peaks', [53], 'serve no full cache over the IP family of their first poll'],
  // The simulation expects a cache to outlast a restart of its exporter, although its monitor ends at that moment.
  ['peaks', [44, 154], null],
  // The statuses of a newer snapshot take a renamed cache for OFFLINE.
  ['snapshots', [367], 'a renamed cache is not taken for OFFLINE'],
  // An owner whose caches all have a closed port cannot confirm its failures.
  ['snapshots', [149], 'all follow a closed port that one monitor has released'],
  // CrStates for peers keeps the former name of a cache.
  ['snapshots', [1029], 'peers get a renamed cache under its new name'],
  // The caches of a dead group outweigh the failed trial of its stand-in.
  ['snapshots', [1076], 'keeps failing through the death of the group that has failed it'],
  // A restarted member serves the slow polls of another before its own first poll.
  ['outages', [8800050], 'a restarted member polls at once what is slow for the other'],
  // The uplink works for two seconds between two failed polls.
  ['crashes', [1140106], 'a timeout from one outage does not confirm a refusal'],
  // A monitor restarts just before its uplink fails.
  ['crashes', [1140125], 'a restart without the uplink takes nothing down'],
  // No review follows when the monitor of a retired group falls silent.
  ['sequences', [7700039], 'the last answer of a retired group ends'],
  // A legacy monitor's old answer arrives after a move, and becomes the last state.
  ['mixed', [1140058], 'an undated answer from before a move'],
  // After a takeover, a failed second opinion waits for `health.fall` more polls.
  ['sequences', [1140002], 'health.fall does not start again'],
  // A Go monitor waits for an owner that polls its dead caches three times.
  ['outages', [1120059], 'health.fall does not delay the start of an owner'],
  // Stalls shorten the duration of a timeout.
  ['outages', [740058], 'a timeout on a starved host is not taken for a refusal'],
  // A paused member is silent four seconds later than a group.
  ['outages', [1140061], 'the dead cache of a paused member'],
  // Groups are compared with legacy monitors that have lost their own network.
  ['outages', [7700009, 7700032], 'lose their shared uplink'],
  // A cut-off group takes over, and its own healthy caches outweigh the failed ones.
  ['snapshots', [1130035], 'a takeover does not clear the failed trial'],
  // The others hear of a restarted monitor's snapshot only with its second request.
  ['snapshots', [1140088], 'the others have the new names well before'],
  // With `pessimistic`, the first poll after an outage is too slow.
  ['snapshots', [1120035], 'a poll that has waited for the uplink takes no cache down'],
  // A peer's verdict returns as the own one of a monitor behind a firewall.
  ['legacy', [2], "a peer's verdict never comes back"],
  // A monitor that no cache answers ignores the near caches of its neighbour.
  ['legacy', [72], 'the only caches that a monitor may reach'],
  // A restart without a goodbye leaves the others listening on a dead connection.
  ['groups', [1742191127], 'all monitors get the notifications of one that has lost power'],
  // Delays make one silent city count as four places.
  ['busy', [9900034], 'a near city goes down although delays hide its distance'],
  // A new monitor takes the firewalls that have always been there for the loss of its uplink.
  ['sequences', [27], 'a new monitor serves although firewalls'],
  ['crashes', [9900038], 'a new monitor serves although firewalls'],
  // The proof for the second half of a request is dated by an older request over the other IP family.
  ['busy', [9910006], 'an uplink that returns for a moment confirms no failure'],
  // The failure of a second peer with the same bad path ends the last "available" of a third.
  ['busy', [9910052], 'a cache outlasts the restart of the only peer'],
  // After a loss of power, a monitor behind a firewall is ready before the one that reaches the cache.
  ['legacy', [9910027], 'a restarted monitor keeps what only a peer reaches'],
  // A firewall refuses a handshake that was sent again, so the refusal seems to come from afar.
  ['legacy', [9910072], 'a firewall that begins to refuse during an outage'],
  // A monitor's own stalls count towards the timeout of a peer.
  ['legacy', [9910081], 'stalls do not lose the only peer'],
  // A legacy monitor cannot tell whether the failures of a group's member are confirmed.
  ['busy', [9910096], 'a throttled legacy monitor believes the failures'],
  // The last "available" of a peer that was only late keeps a dead cache up.
  ['legacy', [9940124, 9940140, 9940165, 9940245], 'a peer that dies with a cache does not keep it up'],
  ['busy', [9940227], 'a peer that dies with a cache does not keep it up'],
  // A lost peer's last verdict stays only for a cache that is down over both IP families.
  ['legacy', [9940181], 'a lost peer keeps the IP family up'],
  // Firewalls leave a peer one far cachegroup, so it cannot see that the shared uplink has failed.
  ['legacy', [9940076, 9940129, 9940147], 'for the death of its only far cachegroup'],
  ['busy', [9940065, 9940078, 9940210], 'for the death of its only far cachegroup'],
  // Only far caches answer, and only to a peer in the same building.
  ['legacy', [9940058], "far caches that outlast a monitor's own on a peer"],
  // An answer's time lacks the stalls, so a far cachegroup seems near.
  ['busy', [9940113], 'because stalls were taken out of their time'],
  // Delays hide that the peers of two cachegroups are in one city.
  ['busy', [9940158], 'if their coordinates put them in one far city'],
  // Stalls delay the news that other groups reach caches.
  ['busy', [9940020], 'stalls on all hosts do not cut a group off'],
  // A monitor in doubt takes the verdict of a peer with a bad path.
  ['legacy', [9950001], 'that the own polls have refuted'],
  // Only caches that a monitor has never reached show that it works.
  ['legacy', [9950152], 'a cachegroup that only peers still reach'],
  // A restarted monitor drops its states once all peers have answered, although one is catching up.
  ['legacy', [9950228], 'while the only peers that know are in doubt'],
  // A monitor that returns reports a last state over the IP family that it has not polled yet.
  ['busy', [9950174], 'a last state over one IP family does not reach peers'],
  // The first time to a group lacks that group's delay.
  ['busy', [9950009], 'from before it has named its delay'],
  // A state from before the start passes for an own poll, so that a lost peer seems to have been only late.
  ['busy', [9960087], 'keeps what a peer reached, although that peer is lost'],
  // A busy monitor that starts beside a dead group waits most of the failover time.
  ['busy', [9960013], 'a busy monitor that starts beside a dead group'],
  // A peer's HTTP error waits for proof of the shared uplink.
  ['busy', [9960226], "a peer's HTTP error counts although"],
  // The reference doubts its own network, which never fails.
  ['mixed', [9970003], null],
  // The second IP family waits for its own turn.
  ['busy', [21], 'the only other city goes down over both IP families'],
];
