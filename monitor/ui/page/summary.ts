/** The top of the page: the monitor's identity, the state of the CDN, and warnings about the data shown. */

import { cachesTile, hasVerdicts, NO_CONFIGURATION, NO_VERDICTS } from './caches-tile.ts';
import { FULL } from './capacity.ts';
import { capacityTile, partialText, usePercent } from './capacity-texts.ts';
import { byId, element, replaceChanged, setAttribute, setMeter, setText } from './dom.ts';
import { bitRate, count, duration, plural } from './format.ts';
import { healthOf, lossOf, lostPeersOf, monitorsOf, peersOf, refusingIn, stateOf } from './groups.ts';
import { isRefusing } from './groups-facts.ts';
import { setMonitorClock } from './monitor-api.ts';
import type { NameSet } from './names.ts';
import { failedPollsText, refusalText } from './overview.ts';
import { linkToFullest } from './page-state.ts';
import { withPeriod } from './reasons.ts';
import { routersTile } from './routers.ts';
import type { ServiceCounts } from './services-view.ts';
import { lostSitesOf, siteProblems } from './sites.ts';
import { snapshotNotice, snapshotTile } from './snapshot-texts.ts';
import { hasNoResults } from './status.ts';
import type { MonitorGroup, MonitorGroups, Overview } from './types.ts';

/** Returns true if no monitor of the group answers routers. */
const refusesRouters = (group: MonitorGroup) =>
  monitorsOf(group).length > 0 && monitorsOf(group).every(isRefusing);

export class Summary {
  #overview: Overview | null = null;
  #groups: MonitorGroups | null = null;
  #services: ServiceCounts | null = null;

  show(overview: Overview, cachegroups: NameSet) {
    const { nowMs } = overview;
    this.#overview = overview;
    setMonitorClock(nowMs);
    setText(byId('monitor'), overview.monitor);
    setText(byId('cdn'), overview.cdn || '?');
    setText(byId('version'), overview.version.replace(/^traffic_monitor-/, ''));
    setText(byId('source-kind'), overview.cdnFile ? 'CDN file' : 'Traffic Ops');
    setText(byId('traffic-ops'), overview.cdnFile ?? overview.trafficOps);
    setText(byId('uptime'), duration(nowMs - overview.startedMs));

    this.#drawCaches(overview);
    const { level, age, text, title } = snapshotTile(overview);
    setText(byId('snapshot-name'), overview.cdnFile ? 'CDN file age' : 'Snapshot age');
    setText(byId('snapshot-age'), age);
    setText(byId('snapshot-state'), text);
    setAttribute(byId('tile-snapshot'), 'title', title);
    this.#setLevel('tile-snapshot', level);
    this.#drawRouters(overview);
    this.#drawCapacity(overview, cachegroups);
    this.#showNotices(overview);
    this.#drawServices();
    this.#drawAgreement();
    this.#drawGroups();
  }

  showServices(services: ServiceCounts) {
    this.#services = services;
    this.#drawServices();
  }

  #drawCaches(overview: Overview) {
    const { level, available, all, headline, rest, shares } = cachesTile(overview);
    setText(byId('caches-available'), available);
    setText(byId('caches-all'), all);
    setText(byId('caches-down'), headline);
    setText(byId('caches-rest'), rest);
    this.#setLevel('tile-caches', level);
    for (const [name, part] of Object.entries(shares)) byId(`share-${name}`).style.flexGrow = String(part);
  }

  /** A tile is green only while the monitor's data is current. */
  #setLevel(id: string, level: 'good' | 'unknown' | 'warn' | 'bad') {
    const overview = this.#overview;
    const isSure = overview !== null && hasVerdicts(overview);
    const shown = overview?.snapshot === null ? 'bad' : level === 'good' && !isSure ? 'unknown' : level;
    setAttribute(byId(id), 'data-level', shown);
  }

  #drawRouters(overview: Overview) {
    const { level, state, text, sentence } = routersTile(overview);
    const isRefused = overview.refusal !== null;
    setText(byId('routers-state'), isRefused ? 'refused' : state);
    setText(byId('routers-text'), isRefused ? 'they get 503 here' : text);
    setAttribute(byId('tile-routers'), 'title', sentence);
    setText(byId('about-routers'), sentence);
    byId('routers-runbook').hidden = level === 'good';
    this.#setLevel('tile-routers', isRefused ? 'bad' : level);
  }

  #drawCapacity(overview: Overview, cachegroups: NameSet) {
    const { usage, snapshot } = overview;
    const { level, use, total, problem } = capacityTile(overview, cachegroups);
    const unmeasured = usage?.unmeasured ?? 0;
    setText(byId('bandwidth-name'), unmeasured > 0 ? 'Sending (partial)' : 'Sending');
    const isUnknown = snapshot === null || (unmeasured > 0 && usage?.kbps === 0);
    setText(byId('bandwidth'), bitRate(isUnknown ? null : (usage?.kbps ?? overview.bandwidthKbps)));
    setText(byId('capacity'), total);
    setText(byId('capacity-problem'), snapshot === null ? NO_CONFIGURATION : problem);
    setMeter(byId('bandwidth-meter'), use);
    this.#setLevel('tile-bandwidth', level);
    byId('trends-partial').hidden = unmeasured === 0;
    setText(byId('trends-partial'), `The current traffic and capacity are ${partialText(unmeasured)}.`);

    const { count: all, first } = usage?.full ?? { count: 0, first: [] };
    const isFull = first.some((cachegroup) => cachegroup.use >= FULL);
    byId('notice-full').hidden = all === 0;
    byId('notice-full').classList.toggle('bad', isFull);
    replaceChanged(byId('about-full'), [
      new Text('Near or over capacity: '),
      ...first.flatMap(({ name, use: share }, index) => [
        new Text(index === 0 ? '' : ', '),
        element('a', { href: linkToFullest(name) }, name),
        new Text(` at ${usePercent(share)}`),
      ]),
      new Text(all > first.length ? ` and ${count(all - first.length)} more.` : '.'),
    ]);
  }

  #drawServices() {
    if (this.#services === null || this.#overview === null) return;
    const { count: all, available, unconfirmed, down, out } = this.#services;
    const isKnown = this.#overview.snapshot !== null;
    const isSure = hasVerdicts(this.#overview);
    setText(byId('services-available'), isKnown && !isSure ? '?' : count(isKnown ? available : null));
    setText(byId('services-all'), count(isKnown ? all : null));
    const parts = [
      down > 0 && `${count(down)} down`,
      unconfirmed > 0 && `${count(unconfirmed)} unconfirmed`,
      down + unconfirmed === 0 && 'none down',
      out > 0 && `${count(out)} without caches`,
    ];
    const text = parts.filter(Boolean).join(' · ');
    setText(byId('services-down'), !isKnown ? NO_CONFIGURATION : isSure ? text : NO_VERDICTS);
    this.#setLevel('tile-services', down > 0 ? 'bad' : unconfirmed > 0 ? 'warn' : 'good');
  }

  /** Shows the number of disputed caches and of lost peers. */
  #drawAgreement() {
    if (this.#overview === null) return;
    const { disputed, snapshot } = this.#overview;
    const [peers, lost] = [peersOf(this.#groups), lostPeersOf(this.#groups)];
    const others = this.#groups?.groups.filter((group) => !group.own && healthOf(group) !== 'dead') ?? [];
    const compared =
      others.length > 0
        ? plural(others.length + 1, others.every(({ site }) => site) ? 'site' : 'group')
        : plural(peers.length + 1, 'monitor');
    const peersText =
      lost.length > 0
        ? `${lost.length} of ${plural(peers.length, 'peer')} ${lossOf(lost)}`
        : peers.length + others.length === 0
          ? 'no peers'
          : `among ${compared}`;
    setText(byId('disputed'), count(snapshot === null ? null : disputed));
    setText(
      byId('peers-text'),
      snapshot === null ? NO_CONFIGURATION : this.#groups === null ? '' : peersText,
    );
    this.#setLevel('tile-disputed', disputed > 0 || lost.length > 0 ? 'warn' : 'good');
    byId('notice-peers').hidden = lost.length === 0;
    setText(byId('lost-peers'), lost.map((peer) => `${peer.name} is ${stateOf(peer, true)}`).join(', '));
  }

  showGroups(groups: MonitorGroups | null) {
    this.#groups = groups;
    this.#drawAgreement();
    const refused = groups?.refused ?? null;
    byId('notice-assignment').hidden = refused === null;
    setText(
      byId('notice-assignment'),
      `An assignment document was rejected, and ${groups?.revision ? `revision ${groups.revision}` : 'the current assignment'} stays in force: ${refused?.reason ?? ''}`,
    );
    const problems = siteProblems(groups?.site, this.#overview?.nowMs ?? Date.now());
    byId('notice-sites').hidden = problems.length === 0;
    setText(byId('site-problems'), problems.map(({ text }) => text).join(' '));
    document.body.classList.toggle('distributed', groups?.mode === 'distributed');
    this.#drawGroups();
  }

  #drawGroups() {
    const groups = this.#groups;
    if (groups?.mode !== 'distributed') return;
    const healths = groups.groups.map(healthOf);
    const live = healths.filter((health) => health !== 'dead').length;
    const partly = healths.filter((health) => health === 'partly').length;
    setText(byId('groups-live'), String(live));
    setText(byId('groups-all'), String(healths.length));
    const { handovers } = groups;
    const lostSites = lostSitesOf(groups).length;
    const dead = groups.groups.filter((group) => !group.site && healthOf(group) === 'dead');
    const refusing = refusingIn(groups).length;
    const troubles = [
      refusing > 0 ? `${plural(refusing, 'monitor')} refusing routers` : '',
      dead.length > 0 ? `${dead.length} ${lossOf(dead.flatMap(({ members }) => members))}` : '',
      lostSites > 0 ? `${plural(lostSites, 'site')} lost` : '',
      partly > 0 ? `${partly} partly live` : '',
      handovers.length > 0 ? `${handovers.length} moving` : '',
    ].filter(Boolean);
    // A computed assignment has revision 0.
    const fine = groups.revision ? `revision ${groups.revision}` : 'none lost';
    setText(byId('groups-text'), troubles.join(' · ') || fine);
    const isBad = live < healths.length || groups.groups.some(refusesRouters);
    this.#setLevel('tile-groups', isBad ? 'bad' : partly + refusing > 0 ? 'warn' : 'good');
  }

  #showNotices(overview: Overview) {
    const { snapshot, usingDummyTO, isTrafficOpsReachable, trafficOpsError } = overview;
    const { refusal } = overview;
    byId('notice-unconfigured').hidden = snapshot !== null;
    setText(
      byId('notice-unconfigured'),
      `This monitor has no configuration, so it polls nothing and routers get no answer from it: ${withPeriod(trafficOpsError ?? refusal?.reason ?? '')}`,
    );
    byId('notice-starting').hidden = snapshot === null || refusal === null;
    setText(byId('notice-starting'), refusalText(overview));
    byId('notice-uplink').hidden = overview.uplinkProblem == null || refusal !== null;
    setText(
      byId('notice-uplink'),
      `Routers get old states of some caches: ${withPeriod(overview.uplinkProblem ?? '')}`,
    );
    byId('notice-polls').hidden = overview.failedPolls == null;
    setText(byId('notice-polls'), failedPollsText(overview));
    byId('notice-stalled').hidden = !hasNoResults(overview);
    // Traffic Ops may be reachable and still reject the monitor, for example for a wrong password.
    const reason = snapshot === null ? '' : (trafficOpsError ?? '');
    byId('notice-disk').hidden = snapshot === null || !usingDummyTO;
    setText(
      byId('notice-disk'),
      `This monitor gets no data from Traffic Ops, and uses its backup files: ${withPeriod(reason)}`,
    );
    byId('notice-traffic-ops').hidden = usingDummyTO || isTrafficOpsReachable || reason === '';
    setText(
      byId('notice-traffic-ops'),
      `This monitor gets no new data from Traffic Ops, and the last good snapshot stays in force: ${withPeriod(reason)}`,
    );
    const aboutSnapshot = snapshotNotice(overview);
    byId('notice-snapshot').hidden = aboutSnapshot === '';
    setText(byId('about-snapshot'), aboutSnapshot);
    const { differingFiles, nameProblems } = overview;
    byId('notice-files').hidden = differingFiles.length === 0;
    setText(byId('differing-files'), differingFiles.join(', '));
    byId('notice-names').hidden = nameProblems.length === 0;
    setText(byId('notice-names'), nameProblems.map((one) => `Host names: ${withPeriod(one)}`).join(' '));
  }
}
