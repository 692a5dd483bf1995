/**
 * Links to a new silence in Alertmanager.
 * @import { Overview } from '../types.ts'
 */
import { element } from './dom.js';

/** @typedef {'cache' | 'cachegroup' | 'delivery_service'} SilencedLabel */

/** @param {string} value */
const quoted = (value) => `"${value.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n')}"`;

/**
 * Returns the URL of a prefilled silence form. The labels match the chart's alerts.
 * @param {string} alertmanagerUrl @param {string} cdn @param {SilencedLabel} label @param {string} name
 */
export function silenceUrl(alertmanagerUrl, cdn, label, name) {
  const filter = `{cdn=${quoted(cdn)}, ${label}=${quoted(name)}}`;
  const comment = `Working on ${label.replace('_', ' ')} ${name} of CDN ${cdn}`;
  // Alertmanager does not read "+" as a space, so URLSearchParams cannot be used.
  return `${alertmanagerUrl}/#/silences/new?filter=${encodeURIComponent(filter)}&comment=${encodeURIComponent(comment)}`;
}

/** @type {Pick<Overview, 'alertmanagerUrl' | 'cdn'>} */
let target = { alertmanagerUrl: null, cdn: '' };

/** @param {Overview} overview */
export function setAlertmanager({ alertmanagerUrl, cdn }) {
  target = { alertmanagerUrl, cdn };
}

/**
 * Returns one link, or none if the monitor has no `alertmanager_url`.
 * @param {SilencedLabel} label @param {string} name
 */
export function silenceLinks(label, name) {
  if (!target.alertmanagerUrl) return [];
  const href = silenceUrl(target.alertmanagerUrl, target.cdn, label, name);
  const attributes = { class: 'silence', href, target: '_blank', rel: 'noopener' };
  return [element('a', attributes, `Silence ${label.replace('_', ' ')}`)];
}
