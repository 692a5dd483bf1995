/** Describes how full the CDN and its cachegroups are. */

import { type Load, levelOfUse, sendingOf, survivalOf, type UseLevel, useOf } from './capacity.ts';
import { bitRate, count, percent, plural } from './format.ts';
import { NameSet, shownText } from './names.ts';
import type { Overview } from './types.ts';

export const usePercent = percent;

/** `95 % of 30.0 Gbps used`, or the reason why the use is unknown. */
export function useText(
  load: Pick<Load, 'available' | 'demandKbps' | 'usableKbps' | 'unmeasured'> &
    Partial<Pick<Load, 'unconfirmed' | 'waiting'>>,
) {
  if (load.available + (load.unconfirmed ?? 0) + (load.waiting ?? 0) === 0) return 'no cache available';
  const use = useOf(load);
  if (use === null) return 'use unknown';
  const text = `${usePercent(use)} of ${bitRate(load.usableKbps)} used`;
  return load.unmeasured > 0 ? `${text} (${partialText(load.unmeasured)})` : text;
}

/** Returns the words that follow a count of available caches, such as `, 3 unconfirmed`, or an empty string. */
export const andUnconfirmed = (unconfirmed = 0) =>
  unconfirmed === 0 ? '' : `, ${count(unconfirmed)} unconfirmed`;

export const partialText = (unmeasured: number) => `partial: ${plural(unmeasured, 'cache')} not measured`;

/** Returns the remarks on a cachegroup's figures, or an empty string. */
export function remarksOn(load: Load) {
  const restKbps = Math.round((load.kbps ?? 0) - (sendingOf(load) ?? 0));
  const source = load.unmeasured > 0 ? 'not counted' : 'out of service';
  return [
    load.unmeasured > 0 && partialText(load.unmeasured),
    restKbps > 0 && `plus ${bitRate(restKbps)} ${source}`,
  ]
    .filter(Boolean)
    .join('; ');
}

/** Answers "would it survive the loss of its largest cache?". */
export function survivalText(load: Load) {
  const { answer, use } = survivalOf(load);
  if (answer === 'unknown') return 'Unknown';
  if (use === null) return load.available === 0 ? 'No: none up' : 'No: only 1 up';
  return `${{ yes: 'Yes', barely: 'Barely', no: 'No' }[answer]}: ${usePercent(use)}`;
}

interface CapacityTile {
  readonly level: UseLevel;
  readonly use: number | null;
  /** The use of the whole CDN, or empty if there is none. */
  readonly total: string;
  /** The worst problem, or empty. */
  readonly problem: string;
}

const MAX_NAME_LENGTH = 20;

/** @param cachegroups a long name keeps the words in which it differs from these */
export function capacityTile(
  { usage, caches }: Pick<Overview, 'usage' | 'caches'>,
  cachegroups?: NameSet,
): CapacityTile {
  const without = (level: UseLevel, problem: string) => ({ level, use: null, total: '', problem });
  if (caches.available === 0) return without('bad', 'no cache available');
  if (usage.hasNoEdge) return without('bad', 'no edge available');
  const { full, failed, unmeasured } = usage;
  const use = useOf(usage);
  // The tile's figure is all traffic, including that of caches which the use leaves out.
  const counted = bitRate(usage.demandKbps);
  const part = counted === bitRate(usage.kbps) ? '' : ` (${counted})`;
  const total = use === null ? 'use unknown' : `${usePercent(use)}${part} of ${bitRate(usage.usableKbps)}`;
  const [fullest] = full.first;
  const level =
    failed.count > 0 ? 'bad' : levelOfUse(use && Math.max(use, fullest?.use ?? 0), unmeasured > 0);
  const more = (all: number) => (all > 1 ? ` and ${count(all - 1)} more` : '');
  const names = cachegroups ?? new NameSet([...full.first.map(({ name }) => name), ...failed.first]);
  const shortName = (name = '') => shownText(names.shorten(name, ({ length }) => length <= MAX_NAME_LENGTH));
  const problems = [
    fullest !== undefined && `${usePercent(fullest.use)} in ${shortName(fullest.name)}${more(full.count)}`,
    failed.count > 0 && `none up in ${shortName(failed.first[0])}${more(failed.count)}`,
    unmeasured > 0 && partialText(unmeasured),
  ];
  return { level, use, total, problem: problems.find((problem) => problem !== false) ?? '' };
}
