/** The observer's view of a simulated broker. */
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { METADATA_PARTITION, METADATA_TOPIC_ID } from '../../metadata/metadata-topic.ts'
import type { Partition } from '../../partition/partition.ts'
import { raftGroupKey } from '../../replication/raft-group-state-store.ts'
import type { SimDisk } from './sim-disk.ts'

export const METADATA_GROUP: string = raftGroupKey(METADATA_TOPIC_ID, METADATA_PARTITION)

export interface ObservedBroker {
  readonly id: number
  readonly startCount: number
  readonly disk: SimDisk
  /** Open partitions. */
  partitions(): Iterable<Partition>
  /** Its metadata image; null while it is down. */
  image(): MetadataImage | null
  /** Directory of its replica in a Raft group. */
  directoryOf(group: string): string | null
  /** Called when the observer finds a newly opened replica. */
  onReplicaOpened(partition: Partition): void
  /** Called after each of the broker's events. */
  clearRepaired(): void
  isCorrupt(group: string): boolean
  wasCorrupted(group: string, generation: number): boolean
  logStartOf(group: string): number
  durableVote(group: string): { readonly term: number; readonly vote: number | null } | null
  /** Whether the membership change that ends at offset `end` is durably stored. */
  hasDurableMembershipChange(group: string, end: number): boolean
}
