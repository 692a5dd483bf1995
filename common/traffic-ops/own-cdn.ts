import { type CdnName, cdnName } from '../ids.ts';
import { Fields } from './fields.ts';

export interface OwnCdn {
  readonly cdn: CdnName;
  /** The number of server records with this host name. More than one causes a warning. */
  readonly matches: number;
}

/**
 * Returns the CDN of the first matching record in the response to `servers?hostName=…`.
 * @param major the API version, which determines the shape of the records
 * @throws FieldError if the response has another shape, or Error if no record matches
 */
export function ownCdn(response: unknown, hostName: string, major: 4 | 5): OwnCdn {
  const records = new Fields({ servers: response }, '').objects('servers');
  const matching = records.filter((record) => record.string('hostName') === hostName);
  const names = matching.flatMap((record) => cdnOf(record, major));
  const first = names[0];
  if (first === undefined) {
    const what = records.length === 0 ? 'no server record' : 'no server record with a CDN';
    throw new Error(`Traffic Ops has ${what} for the host name ${JSON.stringify(hostName)}`);
  }
  return { cdn: cdnName(first), matches: names.length };
}

function cdnOf(record: Fields, major: 4 | 5): string[] {
  const isUsable = major === 5 ? record.integer('cdnID') > -1 : record.strings('profileNames').length > 0;
  const name = record.string(major === 5 ? 'cdn' : 'cdnName');
  return isUsable && name !== '' ? [name] : [];
}
