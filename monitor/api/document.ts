/** The OpenAPI description of the monitor. e2e/schemas/openapi.itest.ts checks real responses against it. */

import { cacheRoutes } from './cache-routes.ts';
import { goRoutes } from './go-routes.ts';
import { mapRoutes } from './map-routes.ts';
import { momentRoute } from './moment-route.ts';
import { monitorRoutes } from './monitor-routes.ts';
import { observationsRoute } from './observations-route.ts';
import { operationOf } from './operation.ts';
import { operationsRoutes } from './operations-routes.ts';
import { routerRoutes } from './router-routes.ts';
import { namedSchemas } from './shapes.ts';
import { snapshotStateRoute } from './snapshot-state-route.ts';
import { statisticsRoutes } from './statistics-routes.ts';
import { transferRoutes } from './transfer-routes.ts';
import { verdictRoutes } from './verdict-routes.ts';
import { pageRoutes, webUiRoutes } from './web-ui-routes.ts';

const areas = [
  { name: 'Routers', description: 'The routes that Traffic Router polls.', routes: routerRoutes },
  {
    name: 'Other programs',
    description: 'The verdicts for DNS servers, scripts and Prometheus.',
    routes: verdictRoutes,
  },
  {
    name: 'Go-compatible',
    description: 'The other routes of the Go Traffic Monitor, for Traffic Stats, Traffic Ops and scripts.',
    routes: [...statisticsRoutes, ...goRoutes],
  },
  {
    name: 'Operations',
    description: 'Probes, metrics and the assignment. They answer before the monitor is ready.',
    routes: operationsRoutes,
  },
  {
    name: 'Web UI',
    description:
      'The web UI and its data, which other programs may use too. They answer before the monitor is ready.',
    routes: [...webUiRoutes, ...cacheRoutes, ...mapRoutes, momentRoute, ...pageRoutes],
  },
  {
    name: 'Between monitors',
    description:
      'What monitors ask each other. They answer before the monitor is ready. A monitor may lack `observations`, `history`, `snapshot-state` and `second-opinion`. On each of these, the response header `TM-Routes` lists those that it has.',
    routes: [observationsRoute, ...monitorRoutes, snapshotStateRoute, ...transferRoutes],
  },
];

const INTRODUCTION = [
  'Traffic Monitor polls the caches of a CDN and reports to Traffic Routers which ones are available. A *verdict* is the decision whether one cache is available. In *legacy mode* every monitor polls every cache; in *distributed mode* groups of monitors share them.',
  'Routes need no login. Every HTTP method acts like GET, and most responses are compressed with gzip on request. An unknown path gets 404, and a path with `//`, `.` or `..` is redirected with 301.',
  'Later releases may add routes, members, elements at the end of rows, and values of enumerations. Clients should ignore what they do not know.',
  'A monitor with the key `site` also opens the *site port* (`site_listener`), which requires HTTPS with a client certificate. It serves only the routes marked with `x-site-port`, and answers for its whole site.',
];

export function openApiDocument(version: string) {
  const paths = areas.flatMap(({ name, routes }) =>
    routes.map((route) => [route.path, { get: operationOf(route, name) }] as const),
  );
  return {
    openapi: '3.1.0',
    info: {
      title: 'Traffic Monitor',
      version,
      description: INTRODUCTION.join('\n\n'),
      license: { name: 'Apache 2.0', identifier: 'Apache-2.0' },
    },
    servers: [{ url: '/', description: 'The monitor that serves this description.' }],
    security: [],
    tags: areas.map(({ name, description }) => ({ name, description })),
    paths: Object.fromEntries(paths),
    components: { schemas: namedSchemas() },
  };
}

export type OpenApiDocument = ReturnType<typeof openApiDocument>;
