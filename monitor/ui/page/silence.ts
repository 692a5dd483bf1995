/** Links to a new silence in Alertmanager. */

import { element } from './dom.ts';
import type { Overview } from './types.ts';

type SilencedLabel = 'cache' | 'cachegroup' | 'delivery_service';

const quoted = (value: string) => `"${value.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n')}"`;

/** Returns the URL of a prefilled silence form. The labels match the chart's alerts. */
export function silenceUrl(alertmanagerUrl: string, cdn: string, label: SilencedLabel, name: string) {
  const filter = `{cdn=${quoted(cdn)}, ${label}=${quoted(name)}}`;
  const comment = `Working on ${label.replace('_', ' ')} ${name} of CDN ${cdn}`;
  // Alertmanager does not read "+" as a space, so URLSearchParams cannot be used.
  return `${alertmanagerUrl}/#/silences/new?filter=${encodeURIComponent(filter)}&comment=${encodeURIComponent(comment)}`;
}

let target: Pick<Overview, 'alertmanagerUrl' | 'cdn'> = { alertmanagerUrl: null, cdn: '' };

export function setAlertmanager({ alertmanagerUrl, cdn }: Overview) {
  target = { alertmanagerUrl, cdn };
}

/** Returns one link, or none if the monitor has no `alertmanager_url`. */
export function silenceLinks(label: SilencedLabel, name: string) {
  if (!target.alertmanagerUrl) return [];
  const href = silenceUrl(target.alertmanagerUrl, target.cdn, label, name);
  const attributes = { class: 'silence', href, target: '_blank', rel: 'noopener' };
  return [element('a', attributes, `Silence ${label.replace('_', ' ')}`)];
}
