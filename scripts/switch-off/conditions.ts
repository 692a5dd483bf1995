/** Finds the conditions in a source file, and rewrites the file so that they can be switched off. */
import { type ESTree, parseSync, Visitor } from 'rolldown/utils';

export interface Condition {
  readonly file: string;
  readonly line: number;
  readonly text: string;
  /** Its value while it is switched off: true for an operand of `&&`, otherwise false. */
  readonly offValue: boolean;
  /** Names it even after other lines of the file have changed. */
  readonly key: string;
  readonly start: number;
  readonly end: number;
}

const withoutParentheses = (node: ESTree.Expression): ESTree.Expression =>
  node.type === 'ParenthesizedExpression' ? withoutParentheses(node.expression) : node;

function isChain(node: ESTree.Expression, operator: string): boolean {
  const inner = withoutParentheses(node);
  return inner.type === 'LogicalExpression' && inner.operator === operator;
}

/** Returns each operand of `&&` and `||`, and the test of each `if` and `?:` that does not consist of alternatives. */
export function conditionsIn(file: string, source: string): Condition[] {
  const found: Pick<Condition, 'start' | 'end' | 'offValue'>[] = [];
  const add = (node: ESTree.Expression, operator: string): void => {
    if (!isChain(node, operator) && node.type !== 'ObjectExpression')
      found.push({ start: node.start, end: node.end, offValue: operator === '&&' });
  };
  new Visitor({
    IfStatement: ({ test }) => add(test, '||'),
    ConditionalExpression: ({ test }) => add(test, '||'),
    LogicalExpression: ({ left, operator, right }) => {
      if (operator !== '??') for (const operand of [left, right]) add(operand, operator);
    },
  }).visit(parseSync(file, source).program);
  const counts = new Map<string, number>();
  return found
    .sort((a, b) => a.start - b.start || b.end - a.end)
    .map((one) => {
      const text = source.slice(one.start, one.end).replace(/\s+/g, ' ');
      const count = (counts.get(text) ?? 0) + 1;
      counts.set(text, count);
      const line = source.slice(0, one.start).split('\n').length;
      return { ...one, file, line, text, key: `${file} ${count} ${text}` };
    });
}

/** Passes each condition through the global function `switched`, with its number. */
export function withSwitches(source: string, conditions: ReadonlyMap<Condition, number>): string {
  const insertions = [...conditions].flatMap(([{ start, end, offValue }, id]) => [
    { at: start, order: -end, text: `globalThis.switched(${id}, ${offValue}, ` },
    { at: end, order: -start, text: ')' },
  ]);
  let [result, from] = ['', 0];
  for (const { at, text } of insertions.sort((a, b) => a.at - b.at || a.order - b.order)) {
    result += source.slice(from, at) + text;
    from = at;
  }
  return result + source.slice(from);
}

/** Replaces one condition by its `offValue`, for the type checker. */
export const without = (source: string, { start, end, offValue }: Condition): string =>
  `${source.slice(0, start)}(${offValue} as boolean)${source.slice(end)}`;
