/**
 * Checks the plans of a simulated recovery against the brokers' disks and the bucket, and later that the cluster has kept
 * what they promised. Partitions that no plan names must keep every committed batch, which the observer checks as usual.
 */
import { raftGroupKey } from '../../replication/raft-group-state-store.ts'
import type { RecoveryPlan } from '../../service/recovery/cluster-recovery.ts'
import { DurableLog } from './durable-log.ts'
import { type BatchInfo, LogImage } from './log-image.ts'
import { METADATA_GROUP } from './observed-broker.ts'
import type { Observer } from './observer.ts'
import type { SimBroker } from './sim-broker.ts'
import type { TieringObserver } from './tiering/tiering-observer.ts'
import { assertInvariant } from './violation.ts'

/** A replica that a recovery has excluded, and the end of its log at that time. */
interface ExcludedReplica {
  readonly broker: SimBroker
  readonly group: string
  readonly end: number
}

export class RecoveryPromises {
  readonly #observer: Observer
  readonly #survivors: readonly SimBroker[]
  readonly #lost: readonly SimBroker[]
  readonly #tiering: TieringObserver | null
  /** The batches that each recovered group must keep. */
  readonly #promised = new Map<string, readonly BatchInfo[]>()
  readonly #excluded: ExcludedReplica[] = []

  constructor(
    observer: Observer,
    survivors: readonly SimBroker[],
    lost: readonly SimBroker[],
    tiering: TieringObserver | null,
  ) {
    this.#tiering = tiering
    this.#observer = observer
    this.#survivors = survivors
    this.#lost = lost
  }

  /** Call it before the plan runs. The observer then accepts that its groups lose the batches that no survivor has. */
  record({ controllers, partitions }: RecoveryPlan): void {
    if (controllers !== null) this.#recordGroup(METADATA_GROUP, controllers.brokerId, Number.POSITIVE_INFINITY)
    for (const { topicId, partition, brokerId, endOffset, bucket } of partitions)
      this.#recordGroup(raftGroupKey(topicId, partition), bucket?.isSource ? null : brokerId, endOffset)
  }

  /** Every replica of a recovered group must begin with the promised batches. */
  checkKept(): void {
    for (const [group, promised] of this.#promised) {
      for (const broker of [...this.#survivors, ...this.#lost].filter((each) => each.holds(group))) {
        const content = this.#observer.contentOf(broker, group)
        // TieringObserver checks that the bucket has the batches below the local start.
        const localStart = this.#tiering === null || group === METADATA_GROUP ? 0 : broker.logStartOf(group)
        // Compaction rewrites batches, but keeps their epochs. The observer checks the values of a compacted replica.
        const isKept = (batch: BatchInfo): boolean =>
          this.#observer.isCompacted(group)
            ? content?.batches[content.indexAt(batch.base)]?.epoch === batch.epoch
            : isSame(content?.batchAt(batch.base) ?? null, batch)
        const missing = promised.find((batch) => batch.base >= localStart && !isKept(batch))
        assertInvariant(
          missing === undefined,
          'recovery-keeps-promise',
          () => `broker ${broker.id} lacks ${group} at ${missing?.base}`,
        )
      }
    }
  }

  /** The excluded replicas must still be on their disks. */
  checkSetAside(): void {
    for (const { broker, group, end } of this.#excluded) {
      if (this.#observer.deletedTopicIds.has(topicIdOf(group))) continue
      const { fileSystem } = broker.disk
      const name = broker.directoryOf(group)!.split('/').at(-1)
      const path = [...fileSystem.paths].find(
        (each) => each.startsWith(`/data/set-aside/${topicIdOf(group)}-`) && each.includes(`/topics/${name}/`),
      )
      const image = new LogImage(fileSystem, path?.slice(0, path.lastIndexOf('/')) ?? '', 'durable')
      if (path !== undefined) image.refresh()
      assertInvariant(
        Math.max(image.start, image.end) >= end,
        'lost-data-set-aside',
        () => `broker ${broker.id} has set aside ${group} up to ${image.end} of ${end}`,
      )
    }
  }

  /** @param brokerId null if the group continues from the bucket. */
  #recordGroup(group: string, brokerId: number | null, endOffset: number): void {
    if (this.#promised.has(group)) return
    const source = this.#survivors.find(({ id }) => id === brokerId) ?? null
    const model = group === METADATA_GROUP ? undefined : this.#tiering?.partitionOf(group)
    const uploadedEnd = model?.current?.manifest.endOffset ?? 0
    const log = source && this.#durableLog(source, group)
    const onDisk = (log?.batches ?? []).filter(({ end }) => end <= endOffset)
    const promisedEnd =
      source === null ? Math.min(uploadedEnd, endOffset) : (onDisk.at(-1)?.end ?? Math.min(log?.start ?? 0, endOffset))
    const name = source === null ? 'the bucket' : `broker ${brokerId}`
    assertInvariant(
      endOffset === Number.POSITIVE_INFINITY || promisedEnd === endOffset,
      'recovery-keeps-promise',
      () => `the plan promises ${group} up to ${endOffset}, but ${name} has it up to ${promisedEnd}`,
    )
    const committedEnd = source === null ? promisedEnd : Math.min(promisedEnd, this.#committedEnd(source, group))
    const others = this.#survivors.filter((each) => each.isAssigned(group))
    for (const end of [uploadedEnd, ...others.map((survivor) => this.#committedEnd(survivor, group))]) {
      assertInvariant(
        end <= committedEnd,
        'recovery-uses-best-replica',
        () => `the plan keeps ${group} of ${name} up to ${committedEnd}, but a survivor has it committed up to ${end}`,
      )
    }
    this.#promised.set(group, onDisk)
    for (const broker of this.#lost) {
      const end = this.#committedEnd(broker, group)
      if (end > 0 && broker.isAssigned(group)) this.#excluded.push({ broker, group, end })
      broker.supersede(group)
    }
    const kept = model?.ledger.batches.filter(({ end }) => end <= committedEnd) ?? []
    this.#observer.compactedLedgerOf(group)?.truncate(committedEnd)
    this.#observer.forgetHistory(group, group === METADATA_GROUP)
    // The new replica of a partition that continues from the bucket knows only the producers of the newest batches.
    if (model !== undefined)
      this.#tiering!.goBack(model, kept, endOffset, source === null ? 'forgets-producers' : 'keeps-producers')
  }

  /** The end of the committed batches that the broker has on disk, or has removed from it. */
  #committedEnd(broker: SimBroker, group: string): number {
    const ledger = this.#observer.compactedLedgerOf(group) ?? this.#observer.ledgers.get(group)
    const log = this.#durableLog(broker, group)
    return log?.batches.findLast((batch) => ledger?.has(batch))?.end ?? log?.start ?? 0
  }

  #durableLog(broker: SimBroker, group: string): DurableLog | null {
    const directory = broker.directoryOf(group)
    if (directory === null) return null
    const image = new DurableLog(broker.disk.journal, directory)
    image.refresh()
    return image
  }
}

function topicIdOf(group: string): string {
  return group.slice('raft/'.length).split('-')[0]!
}

function isSame(found: BatchInfo | null, expected: BatchInfo): boolean {
  return found?.base === expected.base && found.crc === expected.crc && found.epoch === expected.epoch
}
