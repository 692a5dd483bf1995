import { isIPv6 } from 'node:net';
import { cachegroupName, cdnName, type GroupName, groupName, monitorName } from '../ids.ts';
import { describeValue, type FieldRules, Fields, MAX_QUOTED_LENGTH } from '../json/fields.ts';
import type {
  AssignedGroup,
  AssignmentDocument,
  Failover,
  GroupMember,
  Handover,
  Redundancy,
} from './document.ts';

/** An assignment document cannot be used. The message names the path, the value and the rule. */
export class AssignmentError extends Error {
  override readonly name = 'AssignmentError';
}

/**
 * Reads an assignment document. Unknown keys are ignored, so that a newer operator can add some while older
 * monitors still run.
 * @throws AssignmentError naming the path, the value and the rule
 */
export function decodeAssignment(text: string): AssignmentDocument {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw new AssignmentError(`the assignment is not JSON: ${(error as Error).message}`);
  }
  return assignmentOf(value);
}

/**
 * Reads an assignment document that is already parsed, from JSON or YAML.
 * @throws AssignmentError naming the path, the value and the rule
 */
export function assignmentOf(value: unknown): AssignmentDocument {
  const root = new Fields(value, '', RULES);
  const version = positiveInteger(root, 'version');
  if (version !== 1) throw root.error('version', '1, the only version that this program knows');
  const document: AssignmentDocument = {
    version,
    revision: positiveInteger(root, 'revision'),
    cdn: cdnName(nameIn(root, 'cdn')),
    group: groupName(nameIn(root, 'group')),
    redundancy: decodeRedundancy(root),
    groups: root.objects('groups').map(decodeGroup),
    handovers: optionalObjects(root, 'handovers').map(decodeHandover),
    failovers: optionalObjects(root, 'failovers').map(decodeFailover),
  };
  checkNames(document);
  return document;
}

function decodeRedundancy(root: Fields): Redundancy {
  if (root.raw('redundancy') === 'All') return 'All';
  return positiveInteger(root, 'redundancy', '"All" or a whole number from 1 up');
}

function decodeGroup(fields: Fields): AssignedGroup {
  const name = groupName(nameIn(fields, 'name'));
  fields.setName(name);
  return {
    name,
    cachegroups: fields
      .list('cachegroups')
      .map((item, index) => cachegroupName(checkedName(item, `${fields.place('cachegroups')}[${index}]`))),
    members: fields.objects('members').map(decodeMember),
  };
}

function decodeMember(fields: Fields): GroupMember {
  const name = monitorName(nameIn(fields, 'name'));
  fields.setName(name);
  return {
    name,
    host: decodeHost(fields),
    port: fields.integer('port', 'a whole number from 1 to 65535', 1, 65_535),
  };
}

const DNS_NAME_OR_IPV4 = /^[0-9A-Za-z_](?:[0-9A-Za-z_.-]{0,251}[0-9A-Za-z_.])?$/;

function decodeHost(fields: Fields): string {
  const host = nameIn(fields, 'host');
  if (DNS_NAME_OR_IPV4.test(host) || isIPv6(host)) return host;
  throw fields.error('host', 'an IP address (IPv6 without brackets) or a DNS name');
}

function decodeHandover(fields: Fields): Handover {
  return {
    cachegroup: cachegroupName(nameIn(fields, 'cachegroup')),
    from: groupName(nameIn(fields, 'from')),
    to: groupName(nameIn(fields, 'to')),
  };
}

function decodeFailover(fields: Fields): Failover {
  return {
    cachegroup: cachegroupName(nameIn(fields, 'cachegroup')),
    home: groupName(nameIn(fields, 'home')),
    standIn: groupName(nameIn(fields, 'standIn')),
  };
}

/** Checks what a JSON schema cannot express: which names must exist, and which must be unique. */
function checkNames({ group, groups }: AssignmentDocument): void {
  const known = new Set<GroupName>();
  const groupOfMember = new Map<string, GroupName>();
  for (const { name, cachegroups, members } of groups) {
    if (known.has(name))
      throw new AssignmentError(`groups has ${quote(name)} twice: each group may appear only once`);
    known.add(name);
    const seen = new Set<string>();
    const twice = cachegroups.find((cachegroup, index) => seen.add(cachegroup).size === index);
    if (twice !== undefined)
      throw new AssignmentError(`the group ${quote(name)} has the cachegroup ${quote(twice)} twice`);
    for (const member of members) {
      const other = groupOfMember.get(member.name);
      if (other !== undefined)
        throw new AssignmentError(
          `the member ${quote(member.name)} of the group ${quote(name)} is also in ${quote(other)}: each member name may appear only once`,
        );
      groupOfMember.set(member.name, name);
    }
  }
  if (!known.has(group))
    throw new AssignmentError(`group is ${quote(group)}: must be one of groups (${[...known].join(', ')})`);
}

const quote = (name: string): string => JSON.stringify(name);

const RULES: FieldRules = { lookup: 'strict', error: invalid };

function invalid(place: string, value: unknown, wanted: string): AssignmentError {
  const isLong = typeof value === 'string' && value.length > MAX_QUOTED_LENGTH;
  const shown = isLong ? quote(`${value.slice(0, MAX_QUOTED_LENGTH)}…`) : describeValue(value);
  return new AssignmentError(`${place || 'the assignment'} is ${shown}: must be ${wanted}`);
}

function checkedName(value: unknown, place: string): string {
  if (typeof value === 'string' && value !== '') return value;
  throw invalid(place, value, 'a non-empty string');
}

const nameIn = (fields: Fields, key: string): string => checkedName(fields.raw(key), fields.place(key));

const positiveInteger = (fields: Fields, key: string, wanted = 'a whole number from 1 up'): number =>
  fields.integer(key, wanted, 1, Number.MAX_SAFE_INTEGER);

const optionalObjects = (fields: Fields, key: string): Fields[] =>
  fields.raw(key) === undefined ? [] : fields.objects(key);
