/** Plays a healthy group of two monitors towards one real monitor, without polling any cache. */

import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { gzipSync } from 'node:zlib';
import type { AssignedGroup } from '../common/assignment/document.ts';
import { type CachegroupName, type CacheName, groupName, monitorName } from '../common/ids.ts';
import type { ReportedValues } from '../monitor/api/observations-route.ts';
import { NEWS_ROUTE, OBSERVATIONS_ROUTE, SNAPSHOT_STATE_ROUTE } from '../monitor/api/paths.ts';
import {
  type Report,
  type ReportRequest,
  readReportRequest,
  reportPath,
} from '../monitor/fleet/reports/report-format.ts';
import { writeValues } from '../monitor/fleet/values/values-format.ts';
import { pathKey } from '../monitor/fleet/verdicts/paths.ts';
import { toRuns } from '../monitor/fleet/verdicts/runs.ts';
import { PROBE_INTERVAL_MS } from '../monitor/fleet/verdicts/timing.ts';
import type { World } from '../sim/world.ts';

const MEMBERS = 2;
const HEARTBEAT_MS = 15_000;

export class LightGroup {
  readonly #name: string;
  readonly #world: World;
  readonly #cachegroups: readonly CachegroupName[];
  readonly #caches: readonly { readonly cache: CacheName; readonly index: number }[];
  readonly #runs: readonly number[];
  readonly #intervalMs: number;
  readonly #servers = Array.from({ length: MEMBERS }, (_, member) =>
    createServer({ keepAliveTimeout: 60_000 }, (request, response) =>
      this.#answer(member, request, response),
    ),
  );
  /** The monitor names it in its requests. */
  #layout: string | undefined;
  #last = { cursor: 0, pathsMs: Number.NEGATIVE_INFINITY };
  /** A real group asks for values as often as it is asked. */
  #values: ReportRequest['values'];

  constructor(name: string, world: World, cachegroups: readonly CachegroupName[], intervalMs: number) {
    this.#name = name;
    this.#world = world;
    this.#cachegroups = cachegroups;
    this.#intervalMs = intervalMs;
    const sorted = world.caches.toSorted((a, b) => (a.name < b.name ? -1 : 1));
    const layout = [...Map.groupBy(sorted, ({ cachegroup }) => cachegroup).values()].flat();
    const own = new Set(cachegroups);
    this.#caches = layout.flatMap(({ name, cachegroup }, index) =>
      own.has(cachegroup) ? { cache: name, index } : [],
    );
    this.#runs = toRuns(this.#caches.map(({ index }) => index));
  }

  /** Returns its entry for the assignment. */
  async listen(): Promise<AssignedGroup> {
    await Promise.all(this.#servers.map((server) => once(server.listen(0, '127.0.0.1'), 'listening')));
    const members = this.#servers.map((server, member) => ({
      name: monitorName(this.#nameOf(member)),
      host: '127.0.0.1',
      port: (server.address() as AddressInfo).port,
    }));
    return { name: groupName(this.#name), cachegroups: this.#cachegroups, members };
  }

  /** Sends the requests of one peer interval to a monitor. */
  async ask(url: string): Promise<void> {
    const get = async (path: string) => JSON.parse(await (await fetch(url + path)).text());
    const [layout, values] = [this.#layout, this.#values];
    if (layout === undefined) return;
    const wantsPaths = performance.now() - this.#last.pathsMs >= PROBE_INTERVAL_MS;
    if (wantsPaths) this.#last.pathsMs = performance.now();
    const request = {
      group: this.#name,
      monitor: this.#nameOf(0),
      cursor: this.#last.cursor,
      layout,
      wantsPaths,
      ...(values && { values }),
    };
    this.#values = undefined;
    this.#last.cursor = (await get(reportPath(request))).cursor;
  }

  close(): void {
    for (const server of this.#servers) server.close().closeAllConnections();
  }

  #nameOf(member: number): string {
    return `${this.#name}-${member}`;
  }

  #answer(member: number, request: IncomingMessage, response: ServerResponse): void {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://127.0.0.1');
    if (pathname === NEWS_ROUTE) {
      response.writeHead(200, { 'content-type': 'text/event-stream' }).flushHeaders();
      const timer = setInterval(() => response.write(':\n\n'), HEARTBEAT_MS);
      response.once('close', () => clearInterval(timer));
      return;
    }
    const body = this.#body(member, pathname, searchParams);
    if (body === null) response.writeHead(404).end();
    else if (body.length < 1200) response.end(body);
    else response.writeHead(200, { 'content-encoding': 'gzip' }).end(gzipSync(body, { level: 1 }));
  }

  #body(member: number, route: string, query: URLSearchParams): string | null {
    const { cdn, snapshot } = this.#world;
    const monitor = this.#nameOf(member);
    if (route === OBSERVATIONS_ROUTE)
      return JSON.stringify(this.#report(member, query.get('request') ?? '{}'));
    if (route === SNAPSHOT_STATE_ROUTE) {
      const id = String(snapshot.stats.date);
      return JSON.stringify({ version: 1, cdn, monitor, id, changedDate: 0, isMoving: false });
    }
    return null;
  }

  #valuesOf(member: number, layout: string): ReportedValues {
    const origin = {
      monitor: this.#nameOf(member),
      group: this.#name,
      site: null,
      takenMs: 0,
      isCheck: false,
    };
    const rows = this.#caches.map((one) => {
      const measured = {
        loadAverage: Math.random(),
        kbps: 1e6 * Math.random(),
        connections: null,
        healthMs: 1,
      };
      return { ...one, origin, values: { ...measured, capacityKbps: 2e7, fastestKbps: 2e7 } };
    });
    return writeValues(rows, layout, layout, 0);
  }

  #report(member: number, json: string): Report {
    const { layout, isWhole, wantsPaths, values } = readReportRequest(json);
    this.#values = values ?? this.#values;
    this.#layout = layout ?? this.#layout;
    const [cursor, timeMs, ageMs] = [Math.floor(performance.now()), Date.now(), this.#intervalMs];
    const paths = (wantsPaths ? this.#world.cachegroups : []).map(
      ({ cachegroup }) => [pathKey('ipv4', cachegroup), ageMs, null, 1] as const,
    );
    const senderFirst = this.#servers.map((_, at) => this.#nameOf((member + at) % MEMBERS));
    const summaries = senderFirst.map(
      (_, at) => ['ipv4', [at, 0, 0, ageMs, null, -ageMs, cursor - ageMs - timeMs], this.#runs] as const,
    );
    return {
      ...{ version: 1, cdn: this.#world.cdn, timeMs, cursor, caches: [] },
      monitors: senderFirst.map((name) => [this.#name, name, false, false, 0, 0, paths, true, null]),
      verdicts: [[true, true, false, 'REPORTED - available']],
      ...(isWhole && layout !== undefined && { layout, summaries }),
      ...(values && layout !== undefined && { values: this.#valuesOf(member, layout) }),
    };
  }
}
