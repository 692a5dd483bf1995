/** Objects whose values are quantities of resources. */
const quantities: ReadonlySet<string> = new Set(['limits', 'requests']);

/**
 * Returns true if `live` already has everything in `desired`, so that applying it would change nothing. Extra
 * fields in `live` are ignored, because the API server adds defaults. Lists must have the same length.
 */
export function isApplied(desired: unknown, live: unknown): boolean {
  if (Array.isArray(desired)) {
    return (
      Array.isArray(live) &&
      desired.length === live.length &&
      desired.every((entry, index) => isApplied(entry, live[index]))
    );
  }
  if (typeof desired !== 'object' || desired === null) return Object.is(desired, live);
  if (typeof live !== 'object' || live === null) return Object.keys(desired).length === 0;
  return Object.entries(desired).every(([key, value]) => {
    const found = (live as Record<string, unknown>)[key];
    if (value === undefined) return true;
    return quantities.has(key) ? areSameQuantities(value, found) : isApplied(value, found);
  });
}

function areSameQuantities(desired: unknown, live: unknown): boolean {
  const entries = Object.entries(desired ?? {});
  return entries.every(([name, value]) =>
    isSameQuantity(value, (live as Record<string, unknown> | undefined)?.[name]),
  );
}

const scales: Readonly<Record<string, number>> = {
  n: 1e-9,
  u: 1e-6,
  m: 1e-3,
  '': 1,
  k: 1e3,
  M: 1e6,
  G: 1e9,
  T: 1e12,
  P: 1e15,
  E: 1e18,
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
  Ti: 2 ** 40,
  Pi: 2 ** 50,
  Ei: 2 ** 60,
};

/** Compares quantities by value, because the API server normalizes `1024Mi` to `1Gi`. */
function isSameQuantity(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  const [one, other] = [amountOf(a), amountOf(b)];
  return one !== null && other !== null && Math.abs(one - other) <= 1e-12 * Math.abs(one);
}

function amountOf(quantity: unknown): number | null {
  const [, number, suffix = ''] =
    /^([+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?)([numkMGTPE]|[KMGTPE]i)?$/.exec(String(quantity)) ?? [];
  const scale = scales[suffix];
  return number === undefined || scale === undefined ? null : Number(number) * scale;
}
