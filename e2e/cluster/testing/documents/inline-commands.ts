import { messageOf } from '../../../../common/log.ts';
import { commandsOf } from '../../../documents/runners.ts';
import type { CdnFixture } from '../cdn-fixture.ts';
import { runChangingCommands } from './changing.ts';
import { isDone, isReadOnly } from './command-kinds.ts';
import { runReadOnlyCommands } from './read-only.ts';

/** Runs every inline command in the docs without harming the release. Returns one line per problem. */
export async function tryInlineCommands(fixture: CdnFixture): Promise<readonly string[]> {
  const startMs = performance.now();
  const commands = commandsOf('e2e/cluster/faults.itest.ts')
    .map(({ text }) => text)
    .filter((command) => !isDone(command));
  const looking = commands.filter(isReadOnly);
  const changing = commands.filter((command) => !isReadOnly(command));
  const ended = await Promise.allSettled([
    runReadOnlyCommands(fixture, looking),
    runChangingCommands(fixture, changing),
  ]);
  const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
  console.log(`${looking.length + changing.length} commands from the docs in ${seconds} s`);
  return ended.flatMap((one) => (one.status === 'fulfilled' ? one.value : [messageOf(one.reason)]));
}
