import { cdnName } from '../../common/ids.ts';
import { ReportReader } from '../fleet/statistics/statistics-format.ts';
import type { CacheReport } from '../stats/received-reports.ts';
import type { SummedReports } from '../stats/received-sums.ts';

/** Reads a whole body of `/api/group-statistics` for the CDN `cdn`. @throws Unreadable if it is malformed */
export function readReportDocument(text: string, receivedMs = 0): readonly (CacheReport | SummedReports)[] {
  const reader = new ReportReader(cdnName('cdn'));
  const entries = text.split('\n').flatMap((line) => reader.read(line, receivedMs) ?? []);
  reader.end();
  return entries;
}
