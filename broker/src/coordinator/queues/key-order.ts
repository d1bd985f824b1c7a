/**
 * Per-key ordering: among the open jobs with the same key, only the first may be delivered.
 *
 * Within a partition, log order applies. Jobs with one key can be in different partitions if partitions were added or
 * the producer chose the partition; those are ordered by timestamp. A job that has been delivered is never overtaken.
 */
import { partitionForKey } from '@stratalog/proto'
import type { KnownJob } from './waiting-workers.ts'

export interface KeyedJob {
  readonly known: KnownJob
  /** The key's bytes as latin1; null for a job that is not ordered after any other. */
  readonly key: string | null
  readonly timestampMs: number
  readonly priority: number
  /** Size of its content. */
  readonly bytes: number
  /** Its position among all jobs that this coordinator has admitted. */
  sequence: number
  hasBegun: boolean
  /** See ReadyLanes. */
  isReady: boolean
  isInLane: boolean
}

export class KeyOrder {
  readonly #lines = new Map<string, KeyedJob[]>()

  /** The first job with the same key. For a job without a key, that is the job itself. */
  firstOf(member: KeyedJob): KeyedJob {
    return (member.key === null ? undefined : this.#lines.get(member.key)?.[0]) ?? member
  }

  /** The jobs of a partition must be added in the order of their offsets. */
  add(member: KeyedJob, partitionCount: number): void {
    if (member.key === null) return
    const line = this.#lines.get(member.key)
    if (line === undefined) {
      this.#lines.set(member.key, [member])
      return
    }
    let position = line.length
    while (position > 0 && overtakes(member, line[position - 1]!, partitionCount)) position--
    line.splice(position, 0, member)
  }

  /** Removes a finished job. @returns the job that is now first for its key. */
  end(member: KeyedJob): KeyedJob | null {
    const line = member.key === null ? undefined : this.#lines.get(member.key)
    const position = line?.indexOf(member) ?? -1
    if (line === undefined || position < 0) return null
    line.splice(position, 1)
    if (line.length === 0) this.#lines.delete(member.key!)
    return position === 0 ? (line[0] ?? null) : null
  }
}

function overtakes(added: KeyedJob, other: KeyedJob, partitionCount: number): boolean {
  if (added.known.partition === other.known.partition) return false
  if (added.hasBegun !== other.hasBegun) return added.hasBegun
  if (added.timestampMs !== other.timestampMs) return added.timestampMs < other.timestampMs
  // On a timestamp tie, the key's current partition is the later one, because producers switch to it when they learn
  // of added partitions and never switch back.
  const present = partitionForKey(Buffer.from(added.key!, 'latin1'), partitionCount)
  if (added.known.partition === present) return false
  return other.known.partition === present || added.known.partition < other.known.partition
}
