import { Slicer } from '../../../common/slicer.ts';
import { oneStep } from '../../../common/work.ts';

/** Long enough that reports keep up on a busy monitor, and short enough that its polls and routers do too. */
const SLICE_MS = 200;

const slicer = new Slicer({ sliceMs: SLICE_MS });

/**
 * Writes a report: immediately, unless other reports have used up this iteration of the event loop. Reports from
 * other monitors are read at once, because this monitor's own verdicts depend on them.
 */
export const queueReport = <Result>(action: () => Result): Promise<Result> => slicer.run(oneStep(action));
