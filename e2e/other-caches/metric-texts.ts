/** Random pieces of the Prometheus text format, valid and almost valid. Each character stands for one byte. */
import * as fc from 'fast-check';

/** Stands for the metric's name, which `metricTexts` makes unique. */
const NAME = '@';

/** Picks one of `usual` nine times out of ten. */
const mostly = (usual: readonly string[], odd: readonly string[]): fc.Arbitrary<string> =>
  fc.oneof(
    { weight: 9, arbitrary: fc.constantFrom(...usual) },
    { weight: 1, arbitrary: fc.constantFrom(...odd) },
  );

const joined = (...parts: readonly (string | fc.Arbitrary<string>)[]): fc.Arbitrary<string> =>
  fc
    .tuple(...parts.map((part) => (typeof part === 'string' ? fc.constant(part) : part)))
    .map((texts) => texts.join(''));

const blanks = mostly([''], [' ', '\t', ' \t ']);
const gap = mostly([' '], ['\t', '  ', '']);
const metric = joined(NAME, mostly(['', '', '_sum', '_count', '_bucket'], [':a', '_sum_count', '.', '-']));

const number = mostly(
  [
    '0',
    '1',
    '-1',
    '0.5',
    '1.2345e+10',
    '+Inf',
    '-Inf',
    'NaN',
    '.5',
    '5.',
    '+1E-3',
    '007',
    'inFINity',
    '1e-999',
  ],
  ['', '.', '1e', '1e999', '+NaN', 'infinit', '0x1p2', '0x10', '1_000', '1,5', '--1', '1.2.3', '1f', '"1"'],
);

const labelValue = fc.oneof(
  number,
  mostly(
    ['eth0', '', 'a b', 'a,b=}', '#', '\\"', '\\\\', '\\n', '\xc3\xa9', '\xf0\x9f\x98\x80', '\x00', '\r'],
    ['\\', '\\t', '"', '\n', '\xff', '\xc3', '\xc0\x80', '\xed\xa0\x80', '\xf4\x90\x80\x80'],
  ),
);
const labelName = mostly(['a', 'b', 'C', '_d', 'e1', 'le', 'quantile', '__f'], ['__name__', '1', 'a:b', '']);
const label = joined(blanks, labelName, blanks, '=', blanks, '"', labelValue, '"', blanks);
const labels = fc.array(label, { maxLength: 3 }).map((list) => list.join());

const timestamp = mostly(
  ['', '', '', ' 1700000000000', '\t-1', ' +0', ' 9223372036854775807', ' -9223372036854775808'],
  [' ', ' 1 ', ' 1.5', ' 1e3', ' 1 2', ' 9223372036854775808', ' # {a="b"} 1'],
);
const labelSet = fc.oneof(fc.constant(''), joined(blanks, '{', labels, mostly([''], [',', ',,']), '}'));
const sample = joined(metric, labelSet, gap, number, timestamp);

const type = mostly(
  ['counter', 'gauge', 'untyped', 'summary', 'histogram', 'summary', 'histogram'],
  ['GAUGE', 'Histogram', 'gauge_histogram', 'gaugehistogram', 'info', 'unknown', 'gauge ', ''],
);
const helpText = mostly(['Some text.', '', 'a\\\\b\\n', '"\xff'], ['\\', '\\"', '\\\\\\', '\\t']);
const typeLine = joined('#', gap, 'TYPE', gap, metric, gap, type);
const helpLine = joined('#', gap, 'HELP', gap, metric, gap, helpText);
const comment = fc.constantFrom(
  '',
  '#',
  '# EOF',
  '# HELP',
  '# TYPE ',
  '# help 1',
  `# TYPE ${NAME}`,
  '#\\\xff',
);

const line = joined(
  blanks,
  fc.oneof({ weight: 4, arbitrary: sample }, typeLine, helpLine, comment),
  mostly(['\n'], ['\r\n', '\n\n', '']),
);
const family = joined(
  fc.oneof(fc.constant(''), joined(`# TYPE ${NAME} `, type, '\n')),
  fc.array(line, { minLength: 1, maxLength: 3 }).map((lines) => lines.join('')),
);

const insertion = fc.oneof(
  fc.constantFrom('', ...' \t\n\r#{}",=\\:_-+.e0n'),
  fc.nat(255).map((code) => String.fromCharCode(code)),
);
const edit = fc.tuple(fc.nat(9999), fc.nat(2), insertion);

const edited = fc.tuple(family, fc.array(edit, { maxLength: 2 })).map(([original, edits]) =>
  edits.reduce((text, [place, removed, inserted]) => {
    const at = place % (text.length + 1);
    return text.slice(0, at) + inserted + text.slice(at + removed);
  }, original),
);

/** Returns `count` texts. Each has a few lines about its own metric. */
export async function metricTexts(count: number, seed: number): Promise<readonly string[]> {
  const texts = await fc.sample(fc.noBias(fc.oneof(family, edited)), { numRuns: count, seed });
  return texts.map((text, index) => text.replaceAll(NAME, `m${index}`));
}
