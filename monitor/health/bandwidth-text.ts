/** Rewords violated bandwidth thresholds for people. Status texts keep the Go monitor's words and numbers. */

const STATS: Readonly<Record<string, readonly [name: string, kbps: number]>> = {
  availableBandwidthInKbps: ['free bandwidth', 1],
  availableBandwidthInMbps: ['free bandwidth', 1000],
  maxKbps: ['link speed', 1],
  kbps: ['traffic', 1],
  bandwidth: ['traffic', 1],
  gbps: ['traffic', 1_000_000],
};

const VIOLATION = new RegExp(
  String.raw`^(${Object.keys(STATS).join('|')}) (too high|too low|not equal) \((-?[\d.]+) (\S+) (-?[\d.]+)\)`,
);

/** Returns a text such as `free bandwidth too low (394 Mbps < 1.75 Gbps)`. Other findings stay as they are. */
export const withBitRates = (finding: string): string =>
  finding.replace(
    VIOLATION,
    (_, stat: string, problem: string, actual: string, sign: string, limit: string) => {
      const [name, unit] = STATS[stat] ?? [stat, 1];
      const rates = (digits: number): string[] =>
        [actual, limit].map((one) => bitRate(Number(one) * unit, digits));
      // Rounding must not make a value look equal to its limit.
      const [value, bound] = [3, 4, 5].map(rates).find(([a, b]) => a !== b) ?? rates(9);
      return `${name} ${problem} (${value} ${sign} ${bound})`;
    },
  );

const UNITS = ['kbps', 'Mbps', 'Gbps', 'Tbps'];

function bitRate(kbps: number, digits: number): string {
  const rounded = Number(kbps.toPrecision(digits));
  const unit = Math.max(
    0,
    UNITS.findLastIndex((_, at) => Math.abs(rounded) >= 1000 ** at),
  );
  return `${Number((rounded / 1000 ** unit).toPrecision(digits))} ${UNITS[unit]}`;
}
