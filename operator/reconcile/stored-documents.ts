import { decodeAssignment } from '../../common/assignment/decode-document.ts';
import { type AssignmentDocument, encodeAssignment } from '../../common/assignment/document.ts';
import type { GroupName } from '../../common/ids.ts';
import type { ConfigMap, KubeObject } from '../../common/kube/objects.ts';
import type { Store } from '../../common/kube/store.ts';
import { messageOf } from '../../common/log.ts';
import type { OperatorLog } from '../config/log.ts';
import type { GroupPlan } from '../resources/group-plan.ts';
import { ASSIGNMENT_FILE } from '../resources/monitor-files.ts';
import { groupObjectName } from '../resources/names.ts';

/** The documents in the ConfigMaps of groups. Each version is decoded only once: 200 groups have 24 MB. */
export class StoredDocuments {
  readonly #maps: Store<KubeObject>;
  readonly #namespace: string;
  readonly #log: OperatorLog;
  readonly #read = new WeakMap<KubeObject, AssignmentDocument | null>();
  /** The document that was decoded last. Others of the same revision often differ only in their group. */
  #last: AssignmentDocument | null = null;

  constructor(maps: Store<KubeObject>, namespace: string, log: OperatorLog) {
    this.#maps = maps;
    this.#namespace = namespace;
    this.#log = log;
  }

  /**
   * Returns a group's document, or null if it is missing, unreadable, or left over from a group of the same
   * name in another CDN.
   *
   * @param planned returned as it is if the ConfigMap has the same content
   */
  of(
    { name, cdn }: Pick<GroupPlan, 'name' | 'cdn'>,
    planned: AssignmentDocument | null = null,
  ): AssignmentDocument | null {
    const document = this.#of(name, planned);
    return document?.cdn === cdn ? document : null;
  }

  #of(group: GroupName, planned: AssignmentDocument | null): AssignmentDocument | null {
    const map = this.#maps.get(`${this.#namespace}/${groupObjectName(group)}`);
    const text = (map as ConfigMap | undefined)?.data?.[ASSIGNMENT_FILE];
    if (map === undefined || text === undefined) return null;
    const known = this.#read.get(map);
    const mayBePlanned =
      planned !== null && known !== planned && (known?.revision ?? planned.revision) === planned.revision;
    if (known !== undefined && !mayBePlanned) return known;
    const document = planned !== null && encodeAssignment(planned) === text ? planned : known;
    const read = document === undefined ? this.#decode(group, text) : document;
    this.#read.set(map, read);
    return read;
  }

  #decode(group: GroupName, text: string): AssignmentDocument | null {
    const alike = this.#last === null ? null : { ...this.#last, group };
    if (alike !== null && encodeAssignment(alike) === text) return alike;
    try {
      this.#last = decodeAssignment(text);
      return this.#last;
    } catch (error) {
      this.#log
        .about('ConfigMap', `${this.#namespace}/${groupObjectName(group)}`)
        .warning(
          `its ${ASSIGNMENT_FILE} cannot be read, so the operator writes it again: ${messageOf(error)}`,
        );
      return null;
    }
  }
}
