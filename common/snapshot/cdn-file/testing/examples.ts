/** CDN files for tests. Nothing may poll the addresses of `EXAMPLE`. */

export const EXAMPLE = `name: my-cdn
profiles:
  default:
    health.polling.format: prometheus
    health.polling.url: http://\${hostname}:9100/metrics
    health.service.url: http://\${hostname}/cache-health
    health.threshold.loadavg: 25
cachegroups:
  london:
    latitude: 51.5
    longitude: -0.1
    caches:
      edge-1: { ip: 192.0.2.10, interface: eth0 }
      edge-2: { ip: 192.0.2.11, interface: eth0, port: 8080, status: ADMIN_DOWN }
`;

/** Returns a CDN whose caches are on loopback, and are checked for life alone. The first is on line 8. */
export const withCaches = (count: number): string =>
  `name: my-cdn
profiles:
  default:
    health.service.url: http://\${hostname}/cache-health
cachegroups:
  london:
    caches:
${Array.from({ length: count }, (_, n) => `      edge-${n}: { ip: 127.1.${n >> 8}.${n & 255} }\n`).join('')}`;
