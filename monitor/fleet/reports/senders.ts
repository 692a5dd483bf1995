import { createHash } from 'node:crypto';
import type { AssignedGroup } from '../../../common/assignment/document.ts';
import { keepOnly } from '../../../common/maps.ts';
import type { ReportRequest } from './report-format.ts';

/** Where a request has come from. The site port has checked the sender's certificate. */
export type Sender = { readonly address: string } | 'site port';

interface Member {
  readonly group: string;
  readonly host: string;
  /** From its last whole report. */
  keyHash?: string | undefined;
  /** The source of its last request with the right key. It outlasts the key, which changes with a restart. */
  address?: string | undefined;
}

const hashOf = (key: string): string => createHash('sha256').update(key).digest('base64url').slice(0, 16);

/**
 * Tells the requests of other groups from those of any client that names them. A request shows that a group is alive,
 * which keeps its caches up. Behind NAT or a proxy only the key identifies a monitor.
 */
export class Senders {
  /** This monitor sends the key only to the addresses in its assignment, and the hash to anyone. */
  readonly key: string;
  readonly keyHash: string;
  readonly #members = new Map<string, Member>();

  constructor(key: string) {
    this.key = key;
    this.keyHash = hashOf(key);
  }

  /** Follows the members of these groups, and forgets all others. */
  apply(groups: readonly AssignedGroup[]): void {
    const names = new Set<string>();
    for (const { name: group, members, isSite } of groups) {
      for (const { name, host } of isSite ? [] : members) {
        names.add(name);
        this.#members.set(name, { ...this.#members.get(name), group, host });
      }
    }
    keepOnly(this.#members, names);
  }

  /** Takes the hash from a report that this monitor has fetched from a member. */
  reported(name: string, keyHash: string | undefined): void {
    const member = this.#members.get(name);
    if (member !== undefined && keyHash !== undefined) member.keyHash = keyHash;
  }

  /** Returns true if a request is from the group or site that it names. */
  isGenuine({ group, monitor, key }: ReportRequest, sender: Sender | undefined): boolean {
    if (sender === 'site port') return true;
    const member = this.#members.get(monitor);
    if (sender === undefined || member?.group !== group) return false;
    const address = sender.address.replace(/^::ffff:(?=[\d.]+$)/i, '');
    if (key !== undefined && hashOf(key) === member.keyHash) member.address = address;
    return address === member.host || (key !== undefined && address === member.address);
  }
}
