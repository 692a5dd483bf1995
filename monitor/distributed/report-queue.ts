import { Slicer } from '../../common/slicer.ts';
import { oneStep } from '../../common/work.ts';

/** Long enough that reports keep up on a busy monitor, and short enough that its polls and routers do too. */
const SLICE_MS = 100;

const slicer = new Slicer({ sliceMs: SLICE_MS });

/** Writes or reads a report: immediately, unless other reports have used up this iteration of the event loop. */
export const queueReport = <Result>(action: () => Result): Promise<Result> => slicer.run(oneStep(action));
