/**
 * Checks that no broker gives up a copy of committed records that their Raft group still needs.
 *
 * The checks use each group's newest committed membership, which only the simulation can know: any broker's view of it
 * may be stale.
 */

import { basename, dirname, join } from 'node:path'
import { decodePartitionMetadata, PARTITION_METADATA_FILE } from '@stratalog/proto/segment-files'
import type { ConfState } from 'raft-ts'
import { REMOTE_STORAGE_ENABLE } from '../../config/remote-storage-rules.ts'
import { type MetadataImage, replicaOfPartition, type TopicImage } from '../../metadata/metadata-image.ts'
import { controllerCountBeforeLoss } from '../../metadata/recovery-state.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import { raftGroupKey } from '../../replication/raft-group-state-store.ts'
import { replicaOfNode } from '../../replication/raft-ids.ts'
import type { Discard } from '../disk/fake-file-system.ts'
import type { DurableLog } from './durable-log.ts'
import type { GroupLedger } from './group-ledger.ts'
import { type BatchInfo, readWholeBatches } from './log-image.ts'
import type { ObservedBroker } from './observed-broker.ts'
import { assertInvariant } from './violation.ts'

/** What the checks need from the observer. */
export interface ObservedGroups {
  /** Null if the group's batches are not tracked, because its topic is compacted or deleted. */
  ledgerOf(group: string, topicId: string): GroupLedger | null
  broker(brokerId: number): ObservedBroker | undefined
  /** The batches of a replica that would survive a power loss; null if the broker has never opened one. */
  durableLogOf(broker: ObservedBroker, group: string): DurableLog | null
}

/** The partition id in the name of a replica's directory, which may have a suffix. */
const PARTITION_ID = /-(\d+)(\.[\w-]+)?$/

export class DeletionChecks {
  /** Called when a broker is the first to apply a change of the metadata. */
  onNewestMetadata: (image: MetadataImage) => void = () => undefined
  readonly #groups: ObservedGroups
  /** By group. */
  readonly #memberships = new Map<string, { readonly highWatermark: number; readonly members: ConfState }>()
  /** The newest metadata of any broker. */
  #image: MetadataImage | null = null
  /** A recovery unassigns voters on purpose. */
  #hasRecovered = false

  constructor(groups: ObservedGroups) {
    this.#groups = groups
  }

  onReplicaAdvanced(group: string, highWatermark: number, members: ConfState): void {
    const known = this.#memberships.get(group)
    if (members.voters.length === 0 || highWatermark <= (known?.highWatermark ?? 0)) return
    this.#memberships.set(group, { highWatermark, members })
    if (members !== known?.members) this.#checkVotersAssigned()
  }

  onMetadata(image: MetadataImage): void {
    if (image.metadataOffset <= (this.#image?.metadataOffset ?? 0)) return
    this.#image = image
    this.onNewestMetadata(image)
    this.#checkVotersAssigned()
  }

  /** The newest metadata of any broker; null before the cluster has formed. */
  get newestImage(): MetadataImage | null {
    return this.#image
  }

  /** Each group's newest committed membership. */
  *memberships(): Generator<readonly [group: string, members: ConfState]> {
    for (const [group, { members }] of this.#memberships) yield [group, members]
  }

  /** The greatest high watermark of any replica. */
  highWatermarkOf(group: string): number {
    return this.#memberships.get(group)?.highWatermark ?? 0
  }

  /** Returns a function that gives other checks what is committed now, so that they ignore replicas that are behind. */
  save(): (checks: DeletionChecks) => void {
    const [image, memberships] = [this.#image, [...this.#memberships]]
    return (checks) => {
      checks.#image = image
      for (const [group, known] of memberships) checks.#memberships.set(group, known)
    }
  }

  /** Accepts that the metadata continues from an earlier offset. */
  forgetMetadata(): void {
    this.#image = null
  }

  onRecovery(group: string): void {
    this.#memberships.delete(group)
    this.#hasRecovered = true
  }

  /** Called just before a broker removes or truncates a file. */
  onDiscard(broker: ObservedBroker, { path, position, kind }: Discard): void {
    const { fileSystem } = broker.disk
    const directory = dirname(path)
    const idFile = fileSystem.inode(join(directory, PARTITION_METADATA_FILE))
    const content = fileSystem.inode(path)?.content
    if (!path.endsWith('.log') || idFile === null || content === undefined) return
    const topicId = decodePartitionMetadata(idFile.content) ?? ''
    const group = raftGroupKey(topicId, Number(PARTITION_ID.exec(basename(directory))?.[1]))
    const ledger = this.#groups.ledgerOf(group, topicId)
    const members = this.#memberships.get(group)?.members
    const isTrimmed = mayBeTrimmed(this.#image?.topicsById.get(topicId))
    // Other invariants decide whether such a log may lose its oldest segments.
    if (ledger === null || members === undefined || (isTrimmed && kind === 'file')) return
    const committed = readWholeBatches(content.subarray(position)).filter((each) => ledger.has(each))
    for (const batch of new Set([...committed.slice(0, 1), ...committed.slice(-1)])) {
      const holds = (node: number): boolean => {
        const { brokerId, generation } = replicaOfNode(node)
        const holder = this.#groups.broker(brokerId)
        // A deliberately corrupted replica is the one loss that the group must be able to bear.
        if (holder === undefined || holder.wasCorrupted(group, generation)) return holder !== undefined
        if (holder === broker && holder.directoryOf(group) === directory) return false
        return hasBatch(this.#groups.durableLogOf(holder, group), batch, isTrimmed)
      }
      // Every majority must include a replica with the batch. A joint configuration needs a majority of both sets.
      const isSafe = (voters: readonly number[]): boolean =>
        voters.length > 0 && 2 * voters.filter(holds).length >= voters.length
      assertInvariant(
        isSafe(members.voters) || isSafe(members.votersOutgoing),
        'deletion-spares-needed-copy',
        () =>
          `broker ${broker.id} discards the committed batch at ${batch.base} in ${path}; of the voters ` +
          `${members.voters} | ${members.votersOutgoing}, it is left on ${members.voters.filter(holds)}`,
      )
    }
  }

  /** Checks that the metadata assigns each voter, or the replica that replaces it after a loss. */
  #checkVotersAssigned(): void {
    if (this.#hasRecovered || this.#image === null || controllerCountBeforeLoss(this.#image) > 0) return
    for (const { name, topicId, partitions } of this.#image.topicsById.values()) {
      for (const partition of partitions) {
        const members = this.#memberships.get(raftGroupKey(topicId, partition.partition))?.members
        if (members === undefined || partition.recovery !== undefined) continue
        for (const { brokerId, generation } of [...members.voters, ...members.votersOutgoing].map(replicaOfNode)) {
          assertInvariant(
            (replicaOfPartition(partition, brokerId)?.generation ?? -1) >= generation,
            'voters-stay-assigned',
            () => `broker ${brokerId} is a voter of ${name}-${partition.partition}, but has no replica in the metadata`,
          )
        }
      }
    }
  }
}

/** @param topic undefined for the metadata log. */
function mayBeTrimmed(topic: TopicImage | undefined): boolean {
  if (topic === undefined || isInternalTopic(topic.name)) return true
  return (
    topic.configs.get('retention.ms') !== '-1' ||
    topic.configs.has('retention.bytes') ||
    topic.configs.has(REMOTE_STORAGE_ENABLE)
  )
}

function hasBatch(log: DurableLog | null, { base, crc }: BatchInfo, isTrimmed: boolean): boolean {
  return log !== null && (log.batchAt(base)?.crc === crc || (isTrimmed && log.start > base))
}
