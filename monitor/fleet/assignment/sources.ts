import {
  AssignmentError,
  assignmentOf,
  decodeAssignment,
} from '../../../common/assignment/decode-document.ts';
import type { AssignmentDocument } from '../../../common/assignment/document.ts';
import type { CdnName, MonitorName } from '../../../common/ids.ts';
import { type Log, messageOf } from '../../../common/log.ts';
import { WatchedFile } from '../../../common/watched-file.ts';
import type { MonitorSettings } from '../../config/settings.ts';
import { readLimitedText } from '../../config/text-file.ts';
import type { AssignmentSource, Refusal } from '../../peers/groups-view.ts';
import type { ClusterLink } from './cluster-link.ts';
import type { MemberReport } from './member-lease.ts';
import { AssignmentOffers, type OfferOutcome } from './offers.ts';

export interface AssignmentSourcesOptions {
  readonly self: MonitorName;
  readonly settings: () => Pick<
    MonitorSettings,
    'assignmentFile' | 'assignmentConfigMap' | 'leaseDurationMs' | 'serviceAccountDir'
  >;
  /** Returns this monitor's CDN. While that is null, documents for any CDN are accepted. */
  readonly cdn: () => CdnName | null;
  readonly userAgent: string;
  /** The start of the process, in ms since the epoch. */
  readonly startedMs: number;
  readonly log: Log;
  readonly onError: (message: string) => void;
  /** Called when a new document is accepted. */
  readonly onAccepted: () => void;
  /** Returns the report for this monitor's Lease. */
  readonly report: () => MemberReport | null;
}

/** Watches a file, a ConfigMap or both for assignment documents. The highest revision wins. */
export class AssignmentSources {
  readonly #options: AssignmentSourcesOptions;
  readonly #offers: AssignmentOffers;
  #file: WatchedFile | null = null;
  #filePath: string | null = null;
  #link: ClusterLink | null = null;
  #configMap: string | null = null;

  constructor(options: AssignmentSourcesOptions) {
    this.#options = options;
    this.#offers = new AssignmentOffers(options.self);
  }

  /** Watches the sources of the current settings, and stops watching others. */
  async watch(): Promise<void> {
    const { assignmentFile, assignmentConfigMap } = this.#options.settings();
    if (assignmentFile !== this.#filePath) await this.#watchFile(assignmentFile);
    if (assignmentConfigMap !== this.#configMap) await this.#watchConfigMap(assignmentConfigMap);
  }

  async stop(): Promise<void> {
    this.#file?.stop();
    await this.#link?.stop();
  }

  /** Renews the Lease immediately, because the operator may be waiting for the change. */
  reportNow(): void {
    this.#link?.reportNow();
  }

  /**
   * Makes a document the current one if it is acceptable. Otherwise logs the reason and keeps the old one.
   */
  offer(document: AssignmentDocument, source: AssignmentSource): OfferOutcome {
    const outcome = this.#offers.offer(document, source, this.#options.cdn(), Date.now());
    if (outcome.kind === 'refused') this.#logRefusal(source, outcome.reason);
    if (outcome.kind === 'accepted') {
      const { revision, group } = document;
      const { log, onAccepted } = this.#options;
      log.info(`assignment revision ${revision} of group ${group}, from ${source}, is in force`);
      onAccepted();
    }
    return outcome;
  }

  /** The current document, or null if none was acceptable yet. */
  get current(): AssignmentOffers['current'] {
    return this.#offers.current;
  }

  /** The last refusal, until the same source delivers an acceptable document. */
  get lastRefusal(): Refusal | null {
    return this.#offers.lastRefusal;
  }

  /** The number of documents refused so far. */
  get refusals(): number {
    return this.#offers.refusals;
  }

  /** False if there is no source. The assignment is then computed from the snapshot. */
  get isConfigured(): boolean {
    const { assignmentFile, assignmentConfigMap } = this.#options.settings();
    return assignmentFile !== null || assignmentConfigMap !== null;
  }

  /** The reason why there is no current document, or null if there is one or none is needed. */
  get waitingReason(): string | null {
    if (!this.isConfigured || this.current !== null) return null;
    const reason = this.lastRefusal?.reason ?? 'none has been read yet';
    return `service still starting, no assignment document is in force: ${reason}`;
  }

  async #watchFile(path: string | null): Promise<void> {
    this.#file?.stop();
    this.#filePath = path;
    this.#file = null;
    if (path === null) return;
    const decode = await assignmentDecoderFor(path);
    this.#file = new WatchedFile({
      path,
      read: readLimitedText,
      onContent: (content) => this.#offerText(content, decode, 'file', path),
      onProblem: (reason) => this.#refuse('file', `${path} cannot be read: ${reason}`),
    });
    await this.#file.start();
  }

  async #watchConfigMap(configMap: string | null): Promise<void> {
    await this.#link?.stop();
    this.#configMap = configMap;
    this.#link = null;
    if (configMap === null) return;
    const { self, settings, userAgent, startedMs, log, report } = this.#options;
    try {
      // Only a monitor in a cluster needs this module.
      const { ClusterLink } = await import('./cluster-link.ts');
      this.#link = await ClusterLink.open({
        configMap,
        podName: self,
        startedMs,
        userAgent,
        log,
        environment: process.env,
        directory: settings().serviceAccountDir,
        leaseMs: settings().leaseDurationMs,
        onDocument: (text, where) => this.#offerText(text, decodeAssignment, 'configmap', where),
        onProblem: (reason) => this.#refuse('configmap', reason),
        report,
      });
      this.#link.start();
    } catch (error) {
      this.#refuse(
        'configmap',
        `assignment_config_map "${configMap}" cannot be watched: ${messageOf(error)}`,
      );
    }
  }

  #offerText(text: string, decode: AssignmentDecoder, source: AssignmentSource, where: string): void {
    let document: AssignmentDocument;
    try {
      document = decode(text);
    } catch (error) {
      this.#refuse(source, `${where}: ${messageOf(error)}`);
      return;
    }
    this.offer(document, source);
  }

  #refuse(source: AssignmentSource, reason: string): void {
    this.#offers.refuse(source, reason, Date.now());
    this.#logRefusal(source, reason);
  }

  #logRefusal(source: AssignmentSource, reason: string): void {
    const revision = this.current?.document.revision;
    const kept =
      revision === undefined ? 'no document is in force yet' : `revision ${revision} stays in force`;
    this.#options.onError(`the assignment document from ${source} is refused: ${reason}; ${kept}`);
  }
}

/** @throws AssignmentError naming what is wrong with the document, and where */
export type AssignmentDecoder = (text: string) => AssignmentDocument;

/** Returns the decoder for a file: YAML if its name ends in `.yaml` or `.yml`, otherwise JSON. */
export async function assignmentDecoderFor(path: string): Promise<AssignmentDecoder> {
  if (!/\.ya?ml$/i.test(path)) return decodeAssignment;
  // Only handwritten documents need this package.
  const { JSON_SCHEMA, load } = await import('js-yaml');
  return (text) => {
    let value: unknown;
    try {
      // The JSON schema keeps a name that looks like a date a string.
      value = load(text, { schema: JSON_SCHEMA });
    } catch (error) {
      // The rest of the message is an excerpt of the document, over several lines.
      throw new AssignmentError(`the assignment is not YAML: ${messageOf(error).split('\n')[0]}`);
    }
    return assignmentOf(value);
  };
}
