import { dump } from 'js-yaml';
import { operatorRules } from '../../operator/resources/operator-rules.ts';
import { readProjectFile } from '../project-files.ts';
import { valueFormats, valuesSchema } from './values-schema.ts';
import { readValues, valuesTable } from './values-table.ts';

const chart = 'helm/traffic-monitor';

/** The chart's generated files. @param definition the text of the CRD */
export function chartFiles(definition: string): readonly (readonly [file: string, text: string])[] {
  return [
    [`${chart}/files/trafficmonitorgroups.yaml`, definition],
    [`${chart}/files/operator-rules.yaml`, operatorRole()],
    [`${chart}/files/default-values.json`, defaultValues()],
    [`${chart}/files/value-formats.json`, `${JSON.stringify(valueFormats(), null, 2)}\n`],
    [`${chart}/values.schema.json`, `${JSON.stringify(valuesSchema(), null, 2)}\n`],
    [`${chart}/README.md`, withTable(readProjectFile(`${chart}/README.md`))],
  ];
}

function operatorRole(): string {
  return `# Made from operator/resources/operator-rules.ts by "npm run generate": change it there.
# If you create this Role yourself, name your Secrets with credentials of Traffic Ops instead of "traffic-ops".
${dump({ rules: operatorRules }, { noRefs: true, flowLevel: 3 })}`;
}

/**
 * The defaults by name, e.g. `operator.replicas`. Helm removes the default of a value that is null, and templates cannot
 * read values.yaml. `runAsUser` is left out, because null has its own meaning there.
 */
function defaultValues(): string {
  const values = readValues(readProjectFile(`${chart}/values.yaml`)).filter(({ key }) => key !== 'runAsUser');
  const defaults = values.map(({ key, standard }) => [key, JSON.parse(standard)]);
  return `${JSON.stringify(Object.fromEntries(defaults), null, 2)}\n`;
}

/** The page with a new table between the two markers. */
function withTable(page: string): string {
  const [begin, end] = ['<!-- values -->\n', '\n<!-- end of values -->'];
  const [before, rest = ''] = page.split(begin, 2);
  const after = rest.slice(rest.indexOf(end));
  return `${before}${begin}${valuesTable(readProjectFile(`${chart}/values.yaml`))}${after}`;
}
