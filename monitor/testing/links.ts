import type { TestContext } from 'node:test';
import type { AssignedGroup } from '../../common/assignment/document.ts';
import { groupName, monitorName } from '../../common/ids.ts';
import { Links } from '../fleet/links/links.ts';
import type { FailuresOf } from '../fleet/links/member-rotation.ts';

/** Returns the links of monitor `tm-0` in group `own`. They close when the test ends. */
export function linksOf(
  t: TestContext,
  groups: readonly AssignedGroup[] = [],
  failuresOf: FailuresOf = () => 0,
): Links {
  const links = new Links({ self: monitorName('tm-0'), userAgent: 'traffic_monitor/1.2.3', failuresOf });
  links.apply(groups, groupName('own'));
  t.after(() => links.client.close());
  return links;
}
