/** The part of an OpenAPI schema that a table of fields needs. */
interface Schema {
  readonly type?: string;
  readonly description?: string;
  readonly default?: unknown;
  readonly enum?: readonly string[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly 'x-kubernetes-int-or-string'?: boolean;
}

/** Standard Kubernetes structures in the spec. Their row names the inner fields, which get no rows. */
const STANDARD = /^(resources|service|podTemplate\.metadata|trafficOps\.\w+Ref)$/;

/** The sentence with a default that the operator or the monitor applies, and not the API server. */
const STATED_DEFAULT = /\s*Default: (.+?)\.(?= |$)/;

/** A Markdown table of the fields that users set. The fields of inner objects follow their object. */
export function specTable(schema: Schema): string {
  return table(['Field', 'Type', 'Default', 'Meaning'], specRows(schema, ''));
}

/** A Markdown table of read-only fields, with one row for each top-level field. */
export function statusTable(schema: Schema): string {
  const rows = fieldsOf(schema).map(([name, field]) => [code(name), withInnerNames(field)]);
  return table(['Field', 'Meaning'], rows);
}

function specRows(schema: Schema, path: string): string[][] {
  return fieldsOf(schema).flatMap(([name, field]) => {
    const full = `${path}${name}`;
    const isStandard = STANDARD.test(full);
    const meaning = isStandard ? withInnerNames(field) : (field.description ?? '');
    const fallback = schema.required?.includes(name) ? 'required' : defaultOf(field);
    const row = [code(full), kindOf(field), fallback, meaning.replace(STATED_DEFAULT, '').trim()];
    return isStandard ? [row] : [row, ...specRows(field, `${full}.`)];
  });
}

const fieldsOf = (schema: Schema) => Object.entries((schema.items ?? schema).properties ?? {});

function withInnerNames(field: Schema): string {
  const names = innerNames(field, '').join(', ');
  return `${field.description ?? ''}${names === '' ? '' : ` Fields: ${names}.`}`;
}

/** The paths of the innermost fields, each with its default if the API server sets one. */
function innerNames(schema: Schema, path: string): string[] {
  return fieldsOf(schema).flatMap(([name, field]) => {
    const full = `${path}${name}`;
    if (fieldsOf(field).length > 0)
      return innerNames(field, field.type === 'array' ? `${full}[].` : `${full}.`);
    return field.default === undefined ? code(full) : `${code(full)} (default ${defaultOf(field)})`;
  });
}

function kindOf(field: Schema): string {
  if (field['x-kubernetes-int-or-string'] === true) return 'string or integer';
  if (field.enum !== undefined) return field.enum.map((choice) => `\`${choice}\``).join(', ');
  if (field.type === 'array') return field.items?.type === 'object' ? 'list' : 'list of strings';
  if (field.type === 'integer' && field.maximum !== undefined)
    return `${field.minimum ?? 0} to ${field.maximum}`;
  if (field.type === 'integer') return 'integer';
  if (field.type === 'boolean') return 'boolean';
  return field.type === 'string' ? 'string' : 'object';
}

function defaultOf({ default: value, description = '' }: Schema): string {
  const isEmpty = typeof value === 'object' && Object.keys(value ?? {}).length === 0;
  if (value !== undefined && !isEmpty) return code(String(value));
  const stated = STATED_DEFAULT.exec(description)?.[1] ?? '';
  return /^\w+$/.test(stated) ? code(stated) : stated;
}

function table(titles: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  return [line(titles), `|${'---|'.repeat(titles.length)}`, ...rows.map(line)].join('\n');
}

const code = (text: string): string => `\`${text}\``;
