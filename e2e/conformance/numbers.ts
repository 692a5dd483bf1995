/**
 * The number formats of the Go monitor: `n` is a JSON number, `d` a string of digits, `f6` a string with six
 * decimals, and `g` the shortest form.
 */
export type NumberForm = 'n' | 'd' | 'f6' | 'g';

const textForms: Readonly<Record<Exclude<NumberForm, 'n'>, RegExp>> = {
  d: /^-?\d+$/,
  f6: /^-?\d+\.\d{6}$/,
  g: /^-?\d+(\.\d+)?(e[+-]\d\d+)?$/,
};

/** Reads the letter at the end of a matcher. */
export function numberForm(text: string): NumberForm {
  if (text === 'n' || text === 'd' || text === 'f6' || text === 'g') return text;
  throw new Error(`unknown number form ${text}`);
}

/** Parses a value of this form, or returns NaN if it has another form. */
export function readNumber(value: unknown, form: NumberForm): number {
  if (form === 'n') return typeof value === 'number' ? value : Number.NaN;
  return typeof value === 'string' && textForms[form].test(value) ? Number(value) : Number.NaN;
}

export function writeNumber(value: number, form: NumberForm): number | string {
  switch (form) {
    case 'n':
      return value;
    case 'd':
      return String(value);
    case 'f6':
      return value.toFixed(6);
    case 'g':
      return shortest(value);
  }
}

/**
 * Formats a float in the shortest form, with an exponent of at least two digits from 1e6 up and below 1e-4.
 */
export function shortest(value: number): string {
  if (Object.is(value, 0)) return '0';
  if (Number.isNaN(value)) return 'NaN';
  if (!Number.isFinite(value)) return value > 0 ? '+Inf' : '-Inf';
  const [mantissa = '', exponentText = ''] = value.toExponential().split('e');
  const exponent = Number(exponentText);
  if (exponent >= -4 && exponent < 6) return String(value);
  return `${mantissa}e${exponent < 0 ? '-' : '+'}${String(Math.abs(exponent)).padStart(2, '0')}`;
}
