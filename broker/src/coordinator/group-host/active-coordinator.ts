/**
 * Serves the groups of one offsets-topic partition for one leader term: requests, timers, topic changes and
 * checkpoints.
 *
 * ```
 *   command -> GroupShard (updated immediately) -> records -> log -> committed -> response
 * ```
 * The in-memory state is ahead of the committed log, so every response waits for all earlier records to commit, even if
 * its request wrote none. If a batch fails, the caller discards the whole state (`onFailed`).
 *
 * A heartbeat with nothing to report is parked: its response is delayed until its member's state changes or its
 * deadline passes. A rebalance therefore does not wait for the next heartbeat interval. JoinGroup and SyncGroup
 * requests of classic members wait until the group responds to them.
 */

import { type ErrorName, StratalogError } from '@stratalog/proto'
import type { ReplicatedLog } from '../../replication/replicated-log.ts'
import { atCapacity } from '../../runtime/capacities.ts'
import { type Clock, MonotonicTime } from '../../runtime/clock.ts'
import type { EventLog } from '../../runtime/event-log.ts'
import { IN_PROCESS_ADDRESS } from '../../runtime/in-process-client.ts'
import type { AppliedPosition } from '../applied-position.ts'
import { CheckpointWriter } from '../checkpoint-writer.ts'
import type {
  ClassicJoin,
  ClassicResponse,
  ClassicSync,
  JoinResponse,
  SyncResponse,
} from '../classic-groups/classic-types.ts'
import type { CoordinatorRecord, GroupRecord } from '../consumer-groups/group-records.ts'
import type { GroupShard } from '../consumer-groups/group-shard.ts'
import type {
  GroupChange,
  HeartbeatRequest,
  HeartbeatResponse,
  Result,
  StagedTransactionSummary,
} from '../consumer-groups/group-types.ts'
import { encodeRecord } from '../consumer-groups/record-codec.ts'
import type { StagedJobRequests } from '../consumer-groups/staged-job-requests.ts'
import type { TopicCatalog, TopicsDelta } from '../consumer-groups/topic-catalog.ts'
import type { GroupControls } from '../queues/queue-types.ts'
import { RecordAppender } from '../record-appender.ts'
import { WaitingRequests } from '../waiting-requests.ts'
import type { GroupRecordStore } from './group-record-store.ts'
import { type Parked, ParkedHeartbeats } from './parked-heartbeats.ts'

/** A synchronous operation on the shard's groups. */
export type ShardCommand<Response> = (shard: GroupShard, nowMs: number) => Result<Response>

/** Long-poll options of a heartbeat. */
export interface HeartbeatWait {
  /** 0 = do not wait. */
  readonly maxWaitMs: number
  /** Calls `listener` when the client disconnects or cancels the call, or immediately if it already has. */
  readonly onGone: (listener: () => void) => void
}

type ClassicCommand = (shard: GroupShard, requestId: number, nowMs: number) => Result<null>
type ShardQuery = 'list' | 'positions'
type QueueQuery = 'queueGroups' | 'queuePositions' | 'hasStartedOn' | 'routes' | 'finishedRanges' | 'firstOpenOffsets'

/** The result of a command. The response may be sent once `committed` resolves. */
interface Executed<Response> {
  readonly outcome: Response | StratalogError
  readonly committed: Promise<void>
}

interface ParkedHeartbeat extends Parked {
  readonly request: HeartbeatRequest
  readonly arrivedMs: number
  /** The response to send if nothing changes. */
  readonly executed: Executed<HeartbeatResponse>
  readonly respond: (outcome: Promise<HeartbeatResponse>) => void
}

export interface ActiveCoordinatorOptions {
  /** A shard with all committed records applied. */
  readonly shard: GroupShard
  readonly log: ReplicatedLog
  /** The store of the partition's records. */
  readonly store: GroupRecordStore
  readonly clock: Clock
  readonly topics: TopicCatalog
  /** Resolves when {@link ActiveCoordinator.topicsChanged} has received all metadata committed before the call. */
  readonly catchUpMetadata: () => Promise<void>
  /**
   * Whether this broker process coordinates the groups for the first time. If so, stored members that were in-process
   * clients of a broker are left over from an earlier process, and are removed.
   */
  readonly isFirstTerm?: boolean
  /** Minimum log growth between checkpoints; see CheckpointWriter. */
  readonly checkpointBytesMin: number
  /** Called once if a batch was not committed, which invalidates the in-memory state. */
  readonly onFailed: (error: StratalogError) => void
  /** Requests that the log be applied to the store up to `offset` as soon as that is committed. */
  readonly applyUpTo: (offset: number) => void
  /** Called when a group's partitions are reassigned. */
  readonly onRebalance?: (() => void) | undefined
  readonly logger: EventLog
}

/** The tick interval, which bounds how late a deadline is detected while no request arrives. */
const TICK_MS = 100
/** A tick this late means that the process was paused or busy. Member deadlines are extended by the lost time. */
const CLOCK_GAP_MS = 200
/** Limit on uncommitted record bytes; above it, requests fail with OVERLOADED. */
const PENDING_BYTES_MAX = 8 * 1024 * 1024
/** Delay before retrying a metadata catch-up or a leadership confirmation. */
const RETRY_MS = 500
/** Errors that are not logged, because members recover from them by rejoining. */
const ROUTINE_ERRORS: ReadonlySet<ErrorName> = new Set([
  'ILLEGAL_GENERATION',
  'REBALANCE_IN_PROGRESS',
  'UNKNOWN_MEMBER_ID',
] as const)

export class ActiveCoordinator {
  readonly #options: ActiveCoordinatorOptions
  readonly #time: MonotonicTime
  readonly #appender: RecordAppender<CoordinatorRecord>
  readonly #checkpoints: CheckpointWriter
  readonly #parked = new ParkedHeartbeats<ParkedHeartbeat>()
  readonly #waitingClassicRequests = new WaitingRequests()
  readonly #stopTicking: () => void
  #tickDueMs: number
  /** The pending {@link whenApplied} calls, sorted by end offset. */
  readonly #appliedWaits: Array<{ readonly endOffset: number; readonly resolve: () => void }> = []
  #appliedEnd: number
  #position: AppliedPosition | null = null
  #hasEnded = false
  #cancelRetry: (() => void) | null = null
  readonly #endListeners = new Set<(error: StratalogError) => void>()
  readonly #recordListeners: ((records: readonly GroupRecord[]) => void)[] = []
  /** The leader epoch of this term. */
  readonly epoch: number
  /** The monotonic time at which this term began. */
  readonly startMs: number
  /** The error for heartbeats that would be parked; null until {@link failParkedHeartbeats} is called. */
  #parkingError: StratalogError | null = null

  constructor(options: ActiveCoordinatorOptions) {
    const { shard, log, clock, topics, checkpointBytesMin, onFailed } = options
    this.#options = options
    this.epoch = log.leaderEpoch
    this.startMs = clock.monotonicMs()
    this.#appliedEnd = log.logEndOffset
    this.#time = new MonotonicTime(clock)
    this.#appender = new RecordAppender(log, encodeRecord, clock, onFailed)
    this.#checkpoints = new CheckpointWriter({
      ...options,
      whenApplied: () => this.whenApplied(),
      append: (records) => this.#appender.append(records),
      bytesMin: checkpointBytesMin,
    })
    this.#tickDueMs = this.#time.nowMs() + TICK_MS
    this.#stopTicking = clock.every(TICK_MS, () => this.#tick())
    this.#commitChanges(shard.becomeLeader(topics, this.#time.nowMs(), this.#time.offsets()))
    if (options.isFirstTerm) this.#commitChanges(shard.removeMembersAt(IN_PROCESS_ADDRESS, this.#time.nowMs()))
    if (shard.hasUnknownTopics()) this.#dropDeletedTopics()
  }

  /**
   * Runs a command, and resolves when its records and all earlier ones are committed. Members whose sessions have
   * expired since the last tick are removed first.
   * Errors: any error of the command, OVERLOADED, or the error passed to {@link end}.
   */
  async run<Response>(groupId: string, command: ShardCommand<Response>): Promise<Response> {
    this.#checkOverload()
    const nowMs = this.#time.nowMs()
    // After a pause the deadlines are wrong until the next tick has extended them.
    if (nowMs - this.#tickDueMs < CLOCK_GAP_MS) this.#applyDueDeadlines(nowMs)
    return await responseAfterCommit(this.#execute(groupId, command))
  }

  /** Collects appended records into one commit until the returned function is called. */
  beginBatch(): () => void {
    return this.#appender.deferFlush()
  }

  /**
   * Handles a heartbeat. With nothing to report, it is parked for up to `maxWaitMs`. An earlier parked heartbeat of
   * the same member is completed first. Errors: see {@link run}.
   */
  async heartbeat(request: HeartbeatRequest, { maxWaitMs, onGone }: HeartbeatWait): Promise<HeartbeatResponse> {
    this.#checkOverload()
    const { groupId, memberId } = request
    const earlierHeartbeat = this.#parked.take(groupId, memberId)
    earlierHeartbeat?.respond(responseAfterCommit(earlierHeartbeat.executed))
    const arrivedMs = this.#time.nowMs()
    const executed = this.#execute(groupId, (shard, nowMs) => shard.heartbeat(request, nowMs))
    const { outcome } = executed
    const waitMs = outcome instanceof StratalogError ? 0 : Math.min(maxWaitMs, outcome.holdMs)
    if (waitMs <= 0) return await responseAfterCommit(executed)
    // If the commit fails, `end` fails all parked heartbeats.
    executed.committed.catch(() => undefined)
    if (this.#parkingError !== null) throw this.#parkingError
    return await new Promise((respond) => {
      const deadlineMs = arrivedMs + waitMs
      const parked = { groupId, memberId, deadlineMs, request, arrivedMs, executed, respond }
      this.#parked.put(parked)
      onGone(() => {
        // No client reads this response, but the promise must settle.
        if (this.#parked.remove(parked)) respond(responseAfterCommit(executed))
      })
    })
  }

  /**
   * Handles JoinGroup, and resolves when all members have joined or timed out. Errors: see {@link run}.
   * @param onGone see HeartbeatWait.
   */
  join(request: ClassicJoin, onGone: HeartbeatWait['onGone']): Promise<JoinResponse> {
    const { groupId } = request
    const onWaiting = (requestId: number): void => {
      onGone(() => {
        if (this.#parkingError !== null) return
        const abandoned = this.#execute(groupId, (shard, nowMs) => shard.classic.abandonJoin(groupId, requestId, nowMs))
        abandoned.committed.catch(() => undefined)
      })
    }
    const join: ClassicCommand = (shard, requestId, nowMs) => shard.classic.join(request, requestId, nowMs)
    return this.#runClassicRequest(groupId, join, onWaiting) as Promise<JoinResponse>
  }

  /** Handles SyncGroup, and resolves when the group's leader has assigned the partitions. Errors: see {@link run}. */
  sync(request: ClassicSync): Promise<SyncResponse> {
    const sync: ClassicCommand = (shard, requestId, nowMs) => shard.classic.sync(request, requestId, nowMs)
    return this.#runClassicRequest(request.groupId, sync, () => undefined) as Promise<SyncResponse>
  }

  /**
   * Fails parked heartbeats, and any that would be parked later, with `error`, so that their members find the new
   * coordinator.
   */
  failParkedHeartbeats(error: StratalogError): void {
    this.#parkingError = error
    for (const { respond } of this.#parked.takeAll()) respond(Promise.reject(error))
    this.#waitingClassicRequests.failAll(error)
  }

  groupsWithSettings(): readonly string[] {
    return this.#options.shard.queues.groupsWithSettings()
  }

  /** Lists the transactions that have staged offsets or jobs, which take effect only if the transaction commits. */
  staged(): readonly StagedTransactionSummary[] {
    return this.#options.shard.offsets.staged(this.#time.nowMs())
  }

  /** The jobs that transactions have staged. */
  get stagedJobs(): StagedJobRequests {
    return this.#options.shard.queues.staged
  }

  /** The store that holds delayed jobs. */
  get store(): GroupRecordStore {
    return this.#options.store
  }

  /** Reads the state of the groups, including changes that are not committed yet. Changes must use {@link run}. */
  get shard(): Pick<GroupShard, ShardQuery | QueueQuery> {
    return this.#options.shard
  }

  /** Returns a group's own settings; null for an invalid group id. */
  settingsOf(groupId: string): Readonly<Record<string, string>> | null {
    const settings = this.#options.shard.queues.settings(groupId)
    return settings instanceof StratalogError ? null : settings
  }

  controlsOf(groupId: string, topicId: string): GroupControls {
    return this.#options.shard.controls.get(groupId, topicId)
  }

  /** Calls `listener` with the records of each command when they are appended, before they are committed. */
  onCommand(listener: (records: readonly GroupRecord[]) => void): void {
    this.#recordListeners.push(listener)
  }

  topicsChanged(delta: TopicsDelta): void {
    this.#commitChanges(this.#options.shard.topicsChanged(delta, this.#time.nowMs()))
  }

  /** Lets a term that appends nothing write the checkpoint that {@link AppliedPosition.erasure} asks for. */
  watchErasure(position: AppliedPosition): void {
    this.#position = position
  }

  /** Called when more of the log has been applied to the store. */
  onApplied(position: AppliedPosition): void {
    this.#appliedEnd = position.foldedEnd
    while ((this.#appliedWaits[0]?.endOffset ?? Number.POSITIVE_INFINITY) <= this.#appliedEnd) {
      this.#appliedWaits.shift()!.resolve()
    }
    this.#position = position
    this.#checkpoints.maybeBegin(position)
  }

  /** Resolves when all records appended before the call are applied to the store, or when the term ends. */
  whenApplied(): Promise<void> {
    const endOffset = this.#options.log.logEndOffset
    if (this.#appliedEnd >= endOffset || this.#hasEnded) return Promise.resolve()
    const applied = new Promise<void>((resolve) => this.#appliedWaits.push({ endOffset, resolve }))
    this.#options.applyUpTo(endOffset)
    return applied
  }

  /** Calls `confirmed` once a majority has confirmed that this broker leads; see ReplicatedLog. */
  confirmLeadership(confirmed: () => void): void {
    this.#options.log.confirmLeadership(confirmed)
  }

  /** Resolves when a majority has confirmed, after the call, that this broker leads. Rejects if the term ends first. */
  async whenLeadershipConfirmed(): Promise<void> {
    if (this.#hasEnded) throw new StratalogError('NOT_COORDINATOR')
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    this.#endListeners.add(reject)
    this.confirmLeadership(resolve)
    // Retry, because Raft drops confirmation requests while too many are pending.
    const stopRetrying = this.#options.clock.every(RETRY_MS, () => this.confirmLeadership(resolve))
    await promise.finally(() => {
      stopRetrying()
      this.#endListeners.delete(reject)
    })
  }

  /** Whether the term has ended or the in-memory state was discarded. */
  get isOver(): boolean {
    return this.#hasEnded
  }

  /** Fails all waiting requests with `error`. */
  end(error: StratalogError): void {
    this.#stopTicking()
    this.#cancelRetry?.()
    this.#appender.end(error)
    this.failParkedHeartbeats(error)
    this.#hasEnded = true
    for (const { resolve } of this.#appliedWaits.splice(0)) resolve()
    for (const listener of this.#endListeners) listener(error)
  }

  /** Calls `listener` when the term ends or the in-memory state is discarded. */
  onEnd(listener: (error: StratalogError) => void): void {
    this.#endListeners.add(listener)
  }

  /**
   * Drops topics that were deleted while the groups had no coordinator. The catalog is updated first, because
   * in a stale catalog a newly created topic would look like a deleted one.
   */
  #dropDeletedTopics(): void {
    if (this.#hasEnded) return
    const { shard, clock, catchUpMetadata } = this.#options
    void catchUpMetadata().then(
      () => {
        if (!this.#hasEnded) this.#commitChanges(shard.dropUnknownTopics(this.#time.nowMs()))
      },
      () => {
        if (!this.#hasEnded) this.#cancelRetry = clock.schedule(RETRY_MS, () => this.#dropDeletedTopics())
      },
    )
  }

  #tick(): void {
    const { shard } = this.#options
    const nowMs = this.#time.nowMs()
    const lateMs = nowMs - this.#tickDueMs
    this.#tickDueMs = nowMs + TICK_MS
    if (lateMs >= CLOCK_GAP_MS) shard.onClockGap(lateMs, nowMs)
    this.#applyDueDeadlines(nowMs)
    const position = this.#position
    if (position?.erasure && this.#options.clock.nowMs() >= position.erasure.dueMs)
      this.#checkpoints.maybeBegin(position)
    for (const { respond, executed } of this.#parked.takeDue(nowMs)) respond(responseAfterCommit(executed))
  }

  #applyDueDeadlines(nowMs: number): void {
    const { shard } = this.#options
    shard.setDateOffsets(this.#time.offsets())
    const deadlineMs = shard.nextDeadlineMs()
    if (deadlineMs !== null && deadlineMs <= nowMs) this.#commitChanges(shard.tick(nowMs))
  }

  #execute<Response>(groupId: string, command: ShardCommand<Response>): Executed<Response> {
    this.#options.shard.setDateOffsets(this.#time.offsets())
    const result = command(this.#options.shard, this.#time.nowMs())
    if (result instanceof StratalogError) return { outcome: result, committed: this.#appender.append([]) }
    this.#logEvents(groupId, result.events)
    this.#countRebalances(result.records)
    this.#checkpoints.onAppended(result.records)
    // Changes to delayed jobs must commit atomically, or a schedule could be removed without its next run being added.
    const committed = this.#appender.append(result.records, result.records[0]?.type === 'delayed-job')
    this.#respondToClassicRequests(result.classicResponses, committed)
    this.#completeParkedHeartbeats(groupId, result.wakes)
    for (const listener of this.#recordListeners) listener(result.records)
    return { outcome: result.response, committed }
  }

  /**
   * Runs a JoinGroup or SyncGroup and waits for its response.
   * @param command builds the command for a request id.
   */
  async #runClassicRequest(
    groupId: string,
    command: ClassicCommand,
    onWaiting: (requestId: number) => void,
  ): Promise<JoinResponse | SyncResponse> {
    this.#checkOverload()
    if (this.#parkingError !== null) throw this.#parkingError
    const { requestId, response } = this.#waitingClassicRequests.add()
    const { outcome, committed } = this.#execute(groupId, (shard, nowMs) => command(shard, requestId, nowMs))
    if (outcome instanceof StratalogError) {
      this.#logRejection(groupId, outcome)
      this.#waitingClassicRequests.respond(requestId, responseAfterCommit<JoinResponse>({ outcome, committed }))
    } else {
      // If the commit fails, `end` fails all requests.
      committed.catch(() => undefined)
      onWaiting(requestId)
    }
    return (await response) as JoinResponse | SyncResponse
  }

  /** Logs why a request was rejected, because classic members receive only an error code. */
  #logRejection(group: string, { code, message }: StratalogError): void {
    if (!ROUTINE_ERRORS.has(code))
      this.#options.logger.warn({ group, code }, `rejected a group member's request: ${message}`)
  }

  #respondToClassicRequests(classicResponses: readonly ClassicResponse[] | undefined, committed: Promise<void>): void {
    for (const { requestId, response: outcome } of classicResponses ?? []) {
      this.#waitingClassicRequests.respond(requestId, responseAfterCommit({ outcome, committed }))
    }
  }

  /** Completes the parked heartbeats of members whose state has changed. */
  #completeParkedHeartbeats(groupId: string, memberIds: readonly string[]): void {
    for (const memberId of memberIds) {
      const parked = this.#parked.take(groupId, memberId)
      if (parked === null) continue
      const { request, arrivedMs, respond } = parked
      respond(responseAfterCommit(this.#execute(groupId, (shard, nowMs) => shard.heartbeat(request, nowMs, arrivedMs))))
    }
  }

  #checkOverload(): void {
    const { pendingBytes } = this.#appender
    if (pendingBytes <= PENDING_BYTES_MAX) return
    const text = `${pendingBytes} bytes are waiting to be committed on this coordinator; the limit is ${PENDING_BYTES_MAX}`
    throw atCapacity('coordinator-backlog', new StratalogError('OVERLOADED', text))
  }

  #commitChanges(changes: readonly GroupChange[]): void {
    for (const { groupId, records, wakes, events, classicResponses } of changes) {
      this.#logEvents(groupId, events)
      this.#countRebalances(records)
      const committed = this.#appender.append(records)
      // If the commit fails, the state is dropped.
      committed.catch(() => undefined)
      this.#respondToClassicRequests(classicResponses, committed)
      this.#completeParkedHeartbeats(groupId, wakes)
    }
  }

  /** Counts rebalances from group records: each new assignment increments the epoch or generation. */
  #countRebalances(records: readonly GroupRecord[]): void {
    const { onRebalance } = this.#options
    if (onRebalance === undefined) return
    for (const { type, value } of records) if (type === 'group' && value !== null) onRebalance()
  }

  #logEvents(group: string, events: readonly string[]): void {
    for (const event of events) this.#options.logger.info({ group }, event)
  }
}

/** Waits for the commit, and then returns the response or throws the error. */
async function responseAfterCommit<Response>({ outcome, committed }: Executed<Response>): Promise<Response> {
  await committed
  if (outcome instanceof StratalogError) throw outcome
  return outcome
}
