/**
 * Serves one client's fetches from a follower (KIP-392), up to the follower's high watermark.
 *
 * Invariant: a follower never responds with OFFSET_OUT_OF_RANGE, because that error makes clients reset their position.
 * The follower's log may start later and end earlier than the leader's. For an offset that it lacks, it therefore
 * redirects the client to the leader with NOT_LEADER_OR_FOLLOWER.
 *
 * The follower also redirects the client when the follower lags, and after an election. The latter is needed because
 * only the leader that sent the client here announces each commit to this follower immediately. A new leader does not.
 */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { ReplicaState } from '../replication/group-members.ts'
import { brokerOfNode } from '../replication/raft-ids.ts'
import type { Listeners } from '../runtime/listeners.ts'
import {
  type EpochEnd,
  KafkaReadPath,
  type RecordRange,
  type RecordRead,
  type RecordReadOptions,
  type RecordReads,
} from './kafka-read-path.ts'
import type { PartitionRead } from './partition-read.ts'
import type { Isolation, ReplicaParts } from './partition-types.ts'
import type { PartitionReadOptions, ReadPath } from './read-path.ts'

export type FetchedRecords = Pick<
  RecordReads,
  | 'range'
  | 'hasRecordsAt'
  | 'fault'
  | 'positionError'
  | 'read'
  | 'readCached'
  | 'findRange'
  | 'continuesEpoch'
  | 'endOfEpoch'
>

export class FollowerPath implements FetchedRecords {
  readonly #parts: ReplicaParts
  readonly #records: KafkaReadPath
  readonly #readPath: ReadPath
  readonly #leaderEpoch: number

  /** @param leaderEpoch the epoch of the leader that redirected the client. */
  constructor(parts: ReplicaParts, changes: Listeners, readPath: ReadPath, leaderEpoch: number) {
    this.#parts = parts
    this.#records = new KafkaReadPath(parts, changes, () => this.#servingError())
    this.#readPath = readPath
    this.#leaderEpoch = leaderEpoch
  }

  range(): RecordRange {
    return this.#records.range()
  }

  hasRecordsAt(offset: number, isolation: Isolation): boolean {
    return this.#records.hasRecordsAt(offset, isolation)
  }

  /**
   * Returns the error that prevents serving a client, or null; see KafkaReadPath.fault. If this follower cannot serve,
   * that error takes precedence over the epoch check, because after an epoch error clients would keep waiting for this
   * follower instead of going to the leader.
   */
  fault(knownEpoch = -1): StratalogError | null {
    return this.#servingError() ?? this.#records.fault(knownEpoch)
  }

  /**
   * Returns null if `offset` is in this log or is committed on the leader. Otherwise returns the error that
   * redirects the client to the leader.
   */
  rangeFault(offset: number): StratalogError | null {
    const { log, group } = this.#parts
    const isAvailable =
      log.resumeOffset(offset) >= log.readableFrom && offset <= Math.max(log.logEndOffset, group.leaderCommit)
    return isAvailable ? null : this.#redirectToLeader(`does not have offset ${offset}`)
  }

  /** Like {@link rangeFault}, but also returns OFFSET_NOT_AVAILABLE for an offset beyond the local high watermark. */
  async positionError(offset: number): Promise<StratalogError | null> {
    const { group, topic, partition } = this.#parts
    const fault = this.rangeFault(offset)
    if (fault !== null || offset <= group.highWatermark) return fault
    const text = `offset ${offset} of ${topic}-${partition} is beyond this follower's high watermark ${group.highWatermark}`
    return new StratalogError('OFFSET_NOT_AVAILABLE', text, { topic, partition })
  }

  /** See KafkaReadPath.read. */
  read(offset: number, maxBytes: number, options?: RecordReadOptions): Promise<RecordRead> {
    return this.#redirectIfOutOfRange(offset, this.#records.read(offset, maxBytes, options))
  }

  readCached(offset: number, maxBytes: number, options: RecordReadOptions): RecordRead | null {
    return this.#records.readCached(offset, maxBytes, options)
  }

  findRange(offset: number, maxBytes: number, isolation: Isolation): ReturnType<RecordReads['findRange']> {
    return this.#records.findRange(offset, maxBytes, isolation)
  }

  continuesEpoch(lastEpoch: number, offset: number): boolean {
    return this.#records.continuesEpoch(lastEpoch, offset)
  }

  /** See ReadPath.read. */
  readData(offset: number, maxBytes: number, options?: PartitionReadOptions): Promise<PartitionRead> {
    return this.#redirectIfOutOfRange(offset, this.#readPath.readOnFollower(offset, maxBytes, options))
  }

  endOfEpoch(epoch: number): Promise<EpochEnd | null> {
    return this.#records.endOfEpoch(epoch)
  }

  /** Turns OFFSET_OUT_OF_RANGE into a redirect, because retention may delete the offset during the read. */
  async #redirectIfOutOfRange<Read>(offset: number, read: Promise<Read>): Promise<Read> {
    try {
      return await read
    } catch (error) {
      const isOutOfRange = isStratalogError(error) && error.code === 'OFFSET_OUT_OF_RANGE'
      throw isOutOfRange ? this.#redirectToLeader(`does not have offset ${offset}`) : error
    }
  }

  #servingError(): StratalogError | null {
    const { errors, group } = this.#parts
    if (errors.terminalError !== null || group.leaderId === null) return errors.current()
    if (group.leaderEpoch > this.#leaderEpoch) return this.#redirectToLeader('has a new leader')
    if (!group.isConnectedFollower) return this.#redirectToLeader('is disconnected from its leader, or is not a voter')
    return group.isLagging ? this.#redirectToLeader('lags behind its leader') : null
  }

  #redirectToLeader(reason: string): StratalogError {
    const { topic, partition, context, errors } = this.#parts
    const text = `the replica of ${topic}-${partition} on broker ${context.brokerId} ${reason}`
    return errors.notLeader(StratalogError.withoutStack('REPLICA_NOT_AVAILABLE', text, { topic, partition }))
  }
}

/**
 * The ids of the other brokers whose replica is a caught-up voter or standby that can serve a client from `offset`, in
 * ascending order. Empty unless this replica is the serving leader.
 */
export function readableFollowers({ log, group, errors, context }: ReplicaParts, offset: number): number[] {
  if (errors.terminalError !== null || !group.isServing) return []
  if (offset < log.localReadableFrom || offset > group.highWatermark) return []
  return group
    .replicaStates()
    .filter((state) => canServe(state, offset))
    .map(({ nodeId }) => brokerOfNode(nodeId))
    .filter((brokerId) => brokerId !== context.brokerId)
    .sort((left, right) => left - right)
}

/** A standby's acknowledgements are always a round trip behind, but it gets the entries as soon as the client could. */
function canServe({ role, isStandby, isCaughtUp, matchOffset }: ReplicaState, offset: number): boolean {
  return isCaughtUp && (isStandby === true || (role === 'voter' && matchOffset >= offset))
}
