/** Converts log and store failures into errors for clients. The cause appears in the broker's log. */
import { type BrokerId, InvariantError, invariant, messageOf, StratalogError } from '@stratalog/proto'
import { type ProposalRejection, RaftInvariantError } from 'raft-ts'
import {
  LogClosedError,
  LogDiskFullError,
  LogOffsetOutOfRangeError,
  LogRepairPendingError,
  LogSegmentCorruptError,
} from '../log/log-errors.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { RaftGroup } from '../replication/raft-group.ts'
import { atCapacity } from '../runtime/capacities.ts'
import { shortageOf } from '../storage/file-system.ts'

export interface PartitionName {
  readonly topic: string
  readonly partition: number
}

/** Returns the error for clients. Rethrows invariant violations, which must stop the process. */
export function publicError(error: unknown, name: PartitionName): StratalogError {
  if (error instanceof StratalogError) return error
  if (error instanceof InvariantError || error instanceof RaftInvariantError) throw error
  const partitionLabel = `partition ${name.topic}-${name.partition}`
  const options = { ...name, cause: error }
  // Clients retry while the repair may still succeed.
  if (error instanceof LogRepairPendingError && error.mayHaveCopy)
    return new StratalogError('LEADER_NOT_AVAILABLE', `${partitionLabel} is being repaired: ${error.message}`, options)
  if (error instanceof LogSegmentCorruptError || error instanceof LogRepairPendingError)
    return corruptionError(error, name)
  if (error instanceof LogDiskFullError)
    return new StratalogError('DISK_FULL', `${partitionLabel}: ${error.message}`, options)
  if (error instanceof LogClosedError)
    return new StratalogError('SHUTTING_DOWN', `${partitionLabel} is being closed`, options)
  if (error instanceof LogOffsetOutOfRangeError) {
    return outOfRange(name, error.offset, error.localStartOffset, error.logEndOffset)
  }
  const text = messageOf(error)
  return new StratalogError('STORAGE_ERROR', `${partitionLabel} failed: ${text}`, options)
}

/** Returns PARTITION_DAMAGED. */
export function corruptionError(
  cause: LogSegmentCorruptError | LogRepairPendingError,
  { topic, partition }: PartitionName,
): StratalogError {
  const text = `partition ${topic}-${partition} is damaged: ${cause.message}`
  return new StratalogError('PARTITION_DAMAGED', text, { topic, partition, cause })
}

/** The problem of a replica that may lack acknowledged records, and has no leader to catch up from. Its log is valid. */
export class LostJournalError extends StratalogError {
  constructor({ topic, partition }: PartitionName, brokerId: BrokerId) {
    const text =
      `partition ${topic}-${partition} may lack acknowledged records, because broker ${brokerId} could not replay its ` +
      'journal. Start the brokers of any other replicas, or accept the loss with `stratalog partition recover`'
    super('PARTITION_DAMAGED', text, { topic, partition })
  }
}

/**
 * Returns the error for a replica that could not be opened. A shortage of disk space, file handles or memory becomes
 * DISK_FULL, so that opening is retried later.
 */
export function openingError(error: unknown, name: PartitionName): StratalogError {
  if (error instanceof LogRepairPendingError) return corruptionError(error, name)
  const clientError = publicError(error, name)
  if (clientError.code !== 'STORAGE_ERROR' || !isShortage(error)) return clientError
  return new StratalogError('DISK_FULL', clientError.message, { ...name, cause: error })
}

/** Whether the error or one of its causes is a resource shortage. */
function isShortage(error: unknown): boolean {
  for (let cause = error; cause instanceof Error; cause = cause.cause) if (shortageOf(cause) !== null) return true
  return false
}

/** @param end exclusive end of the readable offsets. */
export function outOfRange(name: PartitionName, offset: number, logStartOffset: number, end: number): StratalogError {
  const reason = offset < logStartOffset ? 'it was deleted, by retention or on request' : 'it does not exist yet'
  const text = `offset ${offset} of ${name.topic}-${name.partition} is out of range: ${reason}; the partition has ${logStartOffset} to ${end}`
  const metadata = { offset: String(offset), logStartOffset: String(logStartOffset), visibleEnd: String(end) }
  return new StratalogError('OFFSET_OUT_OF_RANGE', text, { ...name, metadata })
}

/** Converts a rejected proposal to OVERLOADED or NOT_LEADER_OR_FOLLOWER. Other rejections violate an invariant. */
export function proposalError(
  rejection: ProposalRejection | { readonly kind: 'forwarded' },
  { topic, partition, group }: PartitionName & { readonly group: RaftGroup },
): StratalogError {
  switch (rejection.kind) {
    case 'overloaded': {
      const text = `${rejection.uncommittedBytes} bytes of this partition are uncommitted; the limit is ${rejection.limitBytes}`
      return atCapacity('uncommitted-bytes', new StratalogError('OVERLOADED', text, { topic, partition }))
    }
    case 'not-leader':
    case 'transferring':
    case 'removed': {
      // The next leader has not taken over yet.
      const leaderId = rejection.kind === 'transferring' ? null : group.leaderId
      const leader = { leaderId, leaderEpoch: group.leaderEpoch, host: null, port: null }
      return new StratalogError('NOT_LEADER_OR_FOLLOWER', undefined, { topic, partition, leader })
    }
    case 'too-large':
    case 'malformed':
    case 'conf-change-refused':
    case 'forwarded':
      invariant(false, `a validated batch was rejected as ${rejection.kind}`)
  }
}

/**
 * Chooses the error for clients while this replica does not serve them: NOT_LEADER_OR_FOLLOWER if the partition has
 * other replicas, else the error that keeps this replica from serving.
 */
export class ServingErrors {
  readonly #name: PartitionName
  readonly #brokerId: BrokerId
  readonly #log: PartitionLog
  readonly #group: RaftGroup
  /** The error that stopped this replica permanently; null while it works. Set by the partition. */
  terminalError: StratalogError | null = null

  constructor(name: PartitionName, brokerId: BrokerId, log: PartitionLog, group: RaftGroup) {
    this.#name = name
    this.#brokerId = brokerId
    this.#log = log
    this.#group = group
  }

  /**
   * Returns the error for clients; null while this replica serves them. Call it only for a client that needs the
   * partition, because it makes a dormant Raft group (one whose election was deferred) elect a leader.
   */
  current(): StratalogError | null {
    if (this.#group.isServing) return this.terminalErrorForClients()
    this.#group.wakeOnDemand()
    return this.terminalErrorForClients() ?? this.notServing()
  }

  /**
   * {@link terminalError} as reported to clients. If there are other replicas, corruption or a storage error is
   * reported as NOT_LEADER_OR_FOLLOWER, so that clients move to the next leader.
   */
  terminalErrorForClients(): StratalogError | null {
    const { terminalError } = this
    if (terminalError === null || this.#group.isSoleVoter) return terminalError
    return terminalError.code === 'PARTITION_DAMAGED' || terminalError.code === 'STORAGE_ERROR'
      ? this.notLeader(terminalError)
      : terminalError
  }

  /** Returns the error to show to operators; null if the replica is healthy. Being a follower is not an error. */
  problem(): StratalogError | null {
    if (this.terminalError !== null) return this.terminalError
    if (this.#group.isServing) return null
    const error = this.notServing()
    return error.code === 'NOT_LEADER_OR_FOLLOWER' ? null : error
  }

  /** The error of a replica that is not the leader, or is not ready to serve yet. */
  notServing(): StratalogError {
    if (this.#log.state.kind === 'disk-full') return publicError(this.#log.state.error, this.#name)
    const { leaderId } = this.#group
    const hasOtherLeader = leaderId !== null && leaderId !== this.#brokerId
    if (hasOtherLeader) return this.notLeader()
    return StratalogError.withoutStack('LEADER_NOT_AVAILABLE', undefined, this.#leaderHint())
  }

  /** NOT_LEADER_OR_FOLLOWER, with the current leader if it is known. */
  notLeader(cause?: StratalogError): StratalogError {
    return StratalogError.withoutStack('NOT_LEADER_OR_FOLLOWER', cause?.message, { ...this.#leaderHint(), cause })
  }

  #leaderHint() {
    const { leaderId, leaderEpoch } = this.#group
    const otherLeaderId = leaderId === this.#brokerId ? null : leaderId
    const { topic, partition } = this.#name
    return { topic, partition, leader: { leaderId: otherLeaderId, leaderEpoch, host: null, port: null } }
  }
}
