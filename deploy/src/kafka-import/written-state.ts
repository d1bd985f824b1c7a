/**
 * Remembers the offsets, ACLs and quotas that cutovers have written. They may have been changed or removed in the target
 * since, which a later run must not undo.
 */
import { mapConcurrently } from '@stratalog/proto'
import { REQUESTS_IN_FLIGHT_MAX } from '../backup/concurrency.ts'
import { findTopic, type ImportContext, type PlannedImport } from './import-plan.ts'
import type { SourceAccess, SourceGroup } from './source-state.ts'
import { digestOf } from './stage.ts'

type GroupOffset = SourceGroup['offsets'][number]

export class WrittenState {
  readonly #context: ImportContext
  readonly #digests: Set<string>
  /** In the target. A topic that is imported again needs its offsets again. */
  readonly #topicIds: ReadonlyMap<string, string | undefined>

  private constructor(context: ImportContext, digests: Set<string>, topicIds: ReadonlyMap<string, string | undefined>) {
    this.#context = context
    this.#digests = digests
    this.#topicIds = topicIds
  }

  static async read(context: ImportContext, topics: readonly PlannedImport[]): Promise<WrittenState> {
    const { client, kafka, stage, target } = context
    const idOf = async ({ source: { name } }: PlannedImport) =>
      [name, (await findTopic(client, name, kafka.signal))?.topicId.toString('hex')] as const
    const topicIds = new Map(await mapConcurrently(topics, REQUESTS_IN_FLIGHT_MAX, idOf))
    return new WrittenState(context, new Set(await stage.readDigests(target.foundingId)), topicIds)
  }

  /** Omits the group with the empty id, which only Kafka accepts. */
  newOffsets(groups: readonly SourceGroup[]): SourceGroup[] {
    return groups
      .filter(({ groupId }) => groupId !== '')
      .map((group) => ({ ...group, offsets: group.offsets.filter((each) => this.#isNew(this.#itemOf(group, each))) }))
  }

  newAccess(access: SourceAccess): SourceAccess {
    const isNew = (item: object): boolean => this.#isNew(item)
    return { ...access, acls: access.acls.filter(isNew), quotas: access.quotas.filter(isNew) }
  }

  addOffsets(groups: readonly SourceGroup[]): Promise<void> {
    return this.#add(groups.flatMap((group) => group.offsets.map((each) => this.#itemOf(group, each))))
  }

  addAccess({ acls, quotas }: SourceAccess): Promise<void> {
    return this.#add([...acls, ...quotas])
  }

  #itemOf({ groupId }: SourceGroup, offset: GroupOffset): object {
    return { groupId, topicId: this.#topicIds.get(offset.topic), ...offset }
  }

  #isNew(item: object): boolean {
    return !this.#digests.has(digestOf(item))
  }

  async #add(items: readonly object[]): Promise<void> {
    const { stage, target } = this.#context
    for (const item of items) this.#digests.add(digestOf(item))
    await stage.writeDigests(target.foundingId, [...this.#digests])
  }
}
