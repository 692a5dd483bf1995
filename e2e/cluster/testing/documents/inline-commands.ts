import { messageOf } from '../../../../common/message-of.ts';
import { commandsOf } from '../../../documents/runners.ts';
import { spared } from '../../found/found-by.ts';
import type { CdnGround } from '../cdn-ground.ts';
import { changeThings } from './changing.ts';
import { isDone, onlyLooks } from './command-kinds.ts';
import { lookAround } from './looking.ts';

/** Runs every inline command in the docs without harming the release. Returns one line per problem. */
export async function tryInlineCommands(ground: CdnGround): Promise<readonly string[]> {
  const startMs = performance.now();
  const commands = commandsOf('e2e/cluster/faults.itest.ts')
    .map(({ text }) => text)
    .filter((command) => !isDone(command));
  const looking = commands.filter(onlyLooks);
  const changing = commands.filter((command) => !onlyLooks(command) && spared(command) === false);
  const ended = await Promise.allSettled([
    lookAround(ground, looking),
    changing.length === 0 ? [] : changeThings(ground, changing),
  ]);
  const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
  console.log(`${looking.length + changing.length} commands of the documents in ${seconds} s`);
  return ended.flatMap((one) => (one.status === 'fulfilled' ? one.value : [messageOf(one.reason)]));
}
