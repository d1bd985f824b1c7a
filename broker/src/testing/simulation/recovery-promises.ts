/**
 * Checks the plans of a simulated recovery against the brokers' disks, and later that the cluster has kept what they
 * promised. Partitions that no plan names must keep every committed batch, which the observer checks as usual.
 */
import { METADATA_PARTITION, METADATA_TOPIC_ID } from '../../metadata/metadata-topic.ts'
import { raftGroupKey } from '../../replication/raft-group-state-store.ts'
import type { RecoveryPlan } from '../../service/recovery/cluster-recovery.ts'
import { type BatchInfo, LogImage } from './log-image.ts'
import type { Observer } from './observer.ts'
import type { SimBroker } from './sim-broker.ts'
import { assertInvariant } from './violation.ts'

const METADATA_GROUP = raftGroupKey(METADATA_TOPIC_ID, METADATA_PARTITION)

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
  /** The batches that each recovered group must keep. */
  readonly #promised = new Map<string, readonly BatchInfo[]>()
  readonly #excluded: ExcludedReplica[] = []

  constructor(observer: Observer, survivors: readonly SimBroker[], lost: readonly SimBroker[]) {
    this.#observer = observer
    this.#survivors = survivors
    this.#lost = lost
  }

  /** Call it before the plan runs. The observer then accepts that its groups lose the batches that no survivor has. */
  record({ controllers, partitions }: RecoveryPlan): void {
    if (controllers !== null) this.#recordGroup(METADATA_GROUP, controllers.brokerId, Number.POSITIVE_INFINITY)
    for (const { topicId, partition, brokerId, endOffset } of partitions)
      this.#recordGroup(raftGroupKey(topicId, partition), brokerId, endOffset)
  }

  /** Every replica of a recovered group must begin with the promised batches. */
  checkKept(): void {
    for (const [group, promised] of this.#promised) {
      for (const broker of [...this.#survivors, ...this.#lost].filter((each) => each.holds(group))) {
        const content = this.#observer.contentOf(broker, group)
        const missing = promised.find((batch) => !isSame(content?.batchAt(batch.base) ?? null, batch))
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
        image.end >= end,
        'lost-data-set-aside',
        () => `broker ${broker.id} has set aside ${group} up to ${image.end} of ${end}`,
      )
    }
  }

  #recordGroup(group: string, brokerId: number, endOffset: number): void {
    if (this.#promised.has(group)) return
    const source = this.#survivors.find(({ id }) => id === brokerId)!
    const promised = this.#durableBatches(source, group).filter(({ end }) => end <= endOffset)
    const promisedEnd = promised.at(-1)?.end ?? 0
    assertInvariant(
      endOffset === Number.POSITIVE_INFINITY || promisedEnd === endOffset,
      'recovery-keeps-promise',
      () => `the plan promises ${group} up to ${endOffset}, but broker ${brokerId} has ${promisedEnd} on disk`,
    )
    for (const survivor of this.#survivors.filter((each) => each.isAssigned(group))) {
      const end = this.#committedEnd(survivor, group)
      assertInvariant(
        end <= this.#committedEnd(source, group) && end <= promisedEnd,
        'recovery-uses-best-replica',
        () =>
          `the plan keeps ${group} of broker ${brokerId} up to ${promisedEnd}, but broker ${survivor.id} has it committed up to ${end}`,
      )
    }
    this.#promised.set(group, promised)
    for (const broker of this.#lost) {
      const end = this.#committedEnd(broker, group)
      if (end > 0 && broker.isAssigned(group)) this.#excluded.push({ broker, group, end })
      broker.supersede(group)
    }
    this.#observer.forgetHistory(group, group === METADATA_GROUP)
  }

  /** The end of the committed batches that the broker has on disk. */
  #committedEnd(broker: SimBroker, group: string): number {
    const committed = this.#observer.ledgers.get(group)?.batches ?? []
    return (
      this.#durableBatches(broker, group).findLast((batch, index) => isSame(committed[index] ?? null, batch))?.end ?? 0
    )
  }

  #durableBatches(broker: SimBroker, group: string): readonly BatchInfo[] {
    const directory = broker.directoryOf(group)
    if (directory === null) return []
    const image = new LogImage(broker.disk.fileSystem, directory, 'durable')
    image.refresh()
    return image.batches
  }
}

function topicIdOf(group: string): string {
  return group.slice('raft/'.length).split('-')[0]!
}

function isSame(found: BatchInfo | null, expected: BatchInfo): boolean {
  return found?.base === expected.base && found.crc === expected.crc && found.epoch === expected.epoch
}
