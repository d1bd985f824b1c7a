/**
 * Processes the commands that change cluster metadata, while this broker leads the metadata log.
 *
 * ```
 *  queue ─> decide on the image ─> append one batch ─> committed ─> applied ─> respond
 * ```
 * The *image* is the metadata applied so far. A *decision* turns a command and the image into records, or into an
 * error.
 *
 * Invariant: a decision is made only when the image contains every record that can be committed before the decision's
 * own records. That is the whole log as of this broker's election, plus everything that this broker has appended since.
 * Each decision therefore waits until the previous batch is applied. If a batch's outcome is unknown, decisions wait
 * until the batch is applied or a new term has begun.
 * Commands that cannot depend on each other's results share a batch.
 */

import { invariant, StratalogError } from '@stratalog/proto'
import { replay } from '../metadata/apply-records.ts'
import { MetadataError } from '../metadata/metadata-error.ts'
import type { MetadataImage, TopicImage } from '../metadata/metadata-image.ts'
import { type AttributedRecord, encodeRecords, type MetadataLog } from '../metadata/metadata-log.ts'
import { METADATA_BATCH_BYTES_MAX } from '../metadata/metadata-topic.ts'
import { atCapacity } from '../runtime/capacities.ts'
import type { Clock } from '../runtime/clock.ts'
import type { Command, DecisionContext } from './commands.ts'
import { decideOnce } from './decide.ts'
import { migrates } from './level-migration.ts'
import { lacksStorage, RejectedBrokers } from './lost-storage.ts'
import type { ControllerRequest, ControllerResponse } from './peer-requests.ts'

export interface PendingCommand extends Omit<ControllerRequest, 'command' | 'mayForward'> {
  readonly command: Command
}

export interface ActiveControllerOptions {
  readonly metadataLog: MetadataLog
  readonly clock: Clock
  readonly context: Omit<DecisionContext, 'hasLostStorage' | 'lastMoveOffset' | 'grownTopicIds'>
  /** Queries the partition leaders, to refresh what `context.hasLeader` returns. */
  readonly refreshLeaderReports: () => Promise<void>
}

/** Maximum number of pending commands. Further ones fail with OVERLOADED. */
const PENDING_COUNT_MAX = 1000
/** Command types that can share a batch, because none depends on the result of another. */
const BATCHABLE_COMMANDS: ReadonlySet<Command['type']> = new Set<Command['type']>([
  'create-topic',
  'allocate-producer-ids',
  'approve-promotion',
  'complete-reassignment',
  'renew-replica',
  'barrier',
])
const BATCH_COMMANDS_MAX = 64
const BATCH_BYTES_MAX = 1024 * 1024
/** Allowances for the batch header and for each record's overhead. */
const BATCH_OVERHEAD_BYTES = 1024
const RECORD_OVERHEAD_BYTES = 32

interface QueuedCommand extends PendingCommand {
  readonly resolve: (response: ControllerResponse) => void
  readonly reject: (error: unknown) => void
}

type Outcome =
  | { readonly kind: 'answer'; readonly queued: QueuedCommand; readonly result: CommandResponseFields }
  | { readonly kind: 'error'; readonly queued: QueuedCommand; readonly error: StratalogError }

type CommandResponseFields = Pick<ControllerResponse, 'result' | 'topic'>

interface Decisions {
  readonly outcomes: readonly Outcome[]
  readonly records: readonly AttributedRecord[]
  readonly clusterId: string
  readonly startsMove: boolean
}

export class ActiveController {
  readonly #options: ActiveControllerOptions
  readonly #context: DecisionContext
  readonly #rejectedBrokers = new RejectedBrokers()
  readonly #stopListening: () => void
  #queue: QueuedCommand[] = []
  /** All unfinished commands: queued, or waiting for their records to be committed. */
  readonly #pending = new Set<QueuedCommand>()
  /** Commands that are not queued yet, because they wait for a confirmation of leadership or for leader reports. */
  readonly #preparing = new Set<QueuedCommand>()
  #closed = false
  /** See DecisionContext.lastMoveOffset. Moves of earlier terms count as started at the beginning of this one. */
  #lastMoveOffset = 0
  /** The topics that have grown, as of this end of the log; null until the level migration needs them. */
  #grown: { readonly logEndOffset: number; readonly topicIds: readonly string[] } | null = null
  /** While the term is `leaderEpoch`, no decision is made until the image has reached `endOffset`. */
  #barrier = { leaderEpoch: -1, endOffset: 0 }

  constructor(options: ActiveControllerOptions) {
    this.#options = options
    this.#context = { ...options.context, hasLostStorage: (broker) => this.#rejectedBrokers.has(broker) }
    this.#stopListening = options.metadataLog.onAdvance(() => this.#processQueue())
  }

  /**
   * Queues a command, and resolves once its records are applied on this broker.
   *
   * Errors:
   * - any error of the command's decision, OVERLOADED, SHUTTING_DOWN;
   * - NOT_CONTROLLER or REQUEST_TIMED_OUT, after which the outcome is unknown until a retry with the same id;
   * - DISK_FULL or STORAGE_ERROR while this broker cannot store metadata.
   */
  async submit(command: PendingCommand): Promise<ControllerResponse> {
    const { command: requested } = command
    const { metadataLog, clock, refreshLeaderReports } = this.#options
    if (this.#closed) throw new StratalogError('SHUTTING_DOWN')
    if (this.#pending.size >= PENDING_COUNT_MAX) {
      throw atCapacity(
        'metadata-changes',
        new StratalogError('OVERLOADED', `${PENDING_COUNT_MAX} metadata changes are already pending`),
      )
    }
    const { promise, resolve, reject } = Promise.withResolvers<ControllerResponse>()
    const queued: QueuedCommand = { ...command, resolve, reject }
    const cancelDeadline = clock.schedule(command.timeoutMs, () => {
      this.#queue = this.#queue.filter((other) => other !== queued)
      reject(timedOut(command))
    })
    this.#pending.add(queued)
    if (requested.type === 'barrier') {
      // A barrier writes no record, so nothing else would stop a deposed leader from responding with an old offset.
      this.#enqueueAfter(queued, (done) => metadataLog.confirmLeadership(done))
    } else if (requested.type === 'register-broker' && lacksStorage(metadataLog.image, requested.registration)) {
      this.#enqueueAfter(queued, (done) => void refreshLeaderReports().then(done, reject))
    } else if (migrates(metadataLog.image, requested)) {
      this.#enqueueAfter(queued, (done) => void this.#readGrownTopics().then(done, reject))
    } else this.#queue.push(queued)
    this.#processQueue()
    try {
      return await promise
    } finally {
      cancelDeadline()
      this.#pending.delete(queued)
      this.#preparing.delete(queued)
    }
  }

  /** Rejects further commands. Pending ones fail with SHUTTING_DOWN but may still take effect. */
  close(): void {
    this.#closed = true
    this.#stopListening()
    this.#queue = []
    for (const { reject } of this.#pending) reject(new StratalogError('SHUTTING_DOWN'))
  }

  /** Queues the command when `prepare` is done, unless it has timed out or been rejected by then. */
  #enqueueAfter(command: QueuedCommand, prepare: (done: () => void) => void): void {
    this.#preparing.add(command)
    prepare(() => {
      if (!this.#preparing.delete(command)) return
      this.#queue.push(command)
      this.#processQueue()
    })
  }

  /** The result is kept, so that the retry of a command succeeds if reading a long log has outlasted its timeout. */
  async #readGrownTopics(): Promise<void> {
    const { metadataLog } = this.#options
    const { logEndOffset, isLeader } = metadataLog
    if (!isLeader || this.#grown?.logEndOffset === logEndOffset) return
    // The previous leader may have added partitions that are not applied yet. This one adds none before the migration.
    await metadataLog.whenApplied(logEndOffset)
    this.#grown = { logEndOffset, topicIds: await metadataLog.grownTopicIds() }
  }

  #processQueue(): void {
    const { metadataLog } = this.#options
    if (this.#queue.length + this.#preparing.size === 0 || this.#closed) return
    const error = metadataLog.isLeader ? metadataLog.storeFault : notControllerError(metadataLog)
    if (error !== null) for (const { reject } of [...this.#queue.splice(0), ...this.#preparing]) reject(error)
    while (this.#queue.length > 0 && metadataLog.isLeader && this.#isImageCurrent()) this.#decideNext()
  }

  /** Whether the image contains everything that precedes the next decision. */
  #isImageCurrent(): boolean {
    const { metadataLog } = this.#options
    const { leaderEpoch, logEndOffset } = metadataLog
    const { metadataOffset } = metadataLog.image
    if (metadataOffset > logEndOffset) {
      const text = `the metadata is known up to offset ${metadataOffset}, but the log of its leader ends at ${logEndOffset}`
      metadataLog.fail(new MetadataError('METADATA_LOG_MISMATCH', text))
      return false
    }
    if (this.#barrier.leaderEpoch !== leaderEpoch) {
      this.#barrier = { leaderEpoch, endOffset: logEndOffset }
      this.#lastMoveOffset = logEndOffset
    }
    return metadataOffset >= this.#barrier.endOffset
  }

  /** Decides on the first queued commands and appends their records. There must be no await between these two steps. */
  #decideNext(): void {
    const { metadataLog, clock } = this.#options
    const { outcomes, records, clusterId, startsMove } = this.#decideBatch(metadataLog.image)
    if (records.length === 0) {
      completeCommands(outcomes, clusterId, metadataLog.image.metadataOffset)
      return
    }
    const { position, committed } = metadataLog.append(records, clock.nowMs())
    if (position !== null) this.#barrier = position
    if (position !== null && startsMove) this.#lastMoveOffset = position.endOffset
    committed
      .then(async () => {
        invariant(position !== null, 'a committed batch must have a log position')
        await metadataLog.whenApplied(position.endOffset)
        completeCommands(outcomes, clusterId, position.endOffset)
      })
      .catch((error: unknown) => {
        const clientError = asNotController(error, metadataLog)
        for (const { queued } of outcomes) queued.reject(clientError)
      })
  }

  /** Takes the commands of the next batch off the queue (at least one) and decides on them. */
  #decideBatch(image: MetadataImage): Decisions {
    const outcomes: Outcome[] = []
    const records: AttributedRecord[] = []
    let bytes = 0
    const context = { ...this.#context, lastMoveOffset: this.#lastMoveOffset, grownTopicIds: this.#grown?.topicIds }
    let nextImage = image
    let startsMove = false
    while (this.#queue.length > 0 && outcomes.length < BATCH_COMMANDS_MAX && bytes < BATCH_BYTES_MAX) {
      const queued = this.#queue[0]!
      const isBatchable = BATCHABLE_COMMANDS.has(queued.command.type)
      if (outcomes.length > 0 && !isBatchable) break
      this.#queue.shift()
      const decision = decideOnce(nextImage, queued.commandId, queued.command, context)
      this.#rejectedBrokers.recordDecision(queued.command, decision, nextImage)
      if (decision instanceof StratalogError) {
        outcomes.push({ kind: 'error', queued, error: decision })
        continue
      }
      const imageAfterCommand = replay(nextImage, decision.records)
      if (queued.validateOnly) {
        const topic = topicOf(imageAfterCommand, decision.result['topicId'])
        outcomes.push({ kind: 'answer', queued, result: { result: decision.result, topic } })
        continue
      }
      const encoded = encodeRecords(decision.records)
      const addedBytes = encoded.reduce((sum, record) => sum + record.length + RECORD_OVERHEAD_BYTES, 0)
      if (addedBytes > METADATA_BATCH_BYTES_MAX - BATCH_BYTES_MAX - BATCH_OVERHEAD_BYTES) {
        const text = `the change needs ${addedBytes} bytes of metadata, too many for one batch; split it`
        outcomes.push({ kind: 'error', queued, error: new StratalogError('INVALID_REQUEST', text) })
        continue
      }
      nextImage = imageAfterCommand
      startsMove ||= decision.records.some(({ type }) => type === 'partition-reassigned')
      bytes += addedBytes
      // The user is stored with the command's last record, `command-executed`.
      records.push(
        ...encoded.map((value, position) => ({
          value,
          user: (position === encoded.length - 1 && queued.user) || null,
        })),
      )
      outcomes.push({ kind: 'answer', queued, result: { result: decision.result, topic: null } })
      if (!isBatchable) break
    }
    return { outcomes, records, clusterId: nextImage.clusterId ?? '', startsMove }
  }
}

/**
 * Completes the commands of a batch. Errors are not delivered earlier than results, because an error may depend on
 * another decision in the same batch.
 */
function completeCommands(outcomes: readonly Outcome[], clusterId: string, metadataOffset: number): void {
  for (const outcome of outcomes) {
    if (outcome.kind === 'error') outcome.queued.reject(outcome.error)
    else outcome.queued.resolve({ clusterId, metadataOffset, ...outcome.result })
  }
}

function topicOf(image: MetadataImage, topicId: unknown): TopicImage | null {
  return typeof topicId === 'string' ? (image.topicsById.get(topicId) ?? null) : null
}

/** Returns NOT_CONTROLLER, with the active controller if this broker knows it. */
export function notControllerError({ leaderId, leaderEpoch }: MetadataLog): StratalogError {
  return new StratalogError('NOT_CONTROLLER', undefined, { leader: { leaderId, leaderEpoch, host: null, port: null } })
}

/** Errors that mean that the local metadata replica is no longer the leader. */
const LEADERSHIP_LOST_ERRORS: ReadonlySet<string> = new Set([
  'NOT_LEADER_OR_FOLLOWER',
  'LEADER_NOT_AVAILABLE',
  'PARTITION_DAMAGED',
  'STORAGE_ERROR',
])

function asNotController(error: unknown, metadataLog: MetadataLog): unknown {
  return error instanceof StratalogError && LEADERSHIP_LOST_ERRORS.has(error.code)
    ? notControllerError(metadataLog)
    : error
}

function timedOut({ command, timeoutMs }: PendingCommand): StratalogError {
  const text = `${command.type} was not committed within ${timeoutMs} ms; it may still take effect`
  const hint =
    'Check whether the change took effect before you retry. See `cluster health`: a majority of the controllers must be up and have free disk space.'
  return new StratalogError('REQUEST_TIMED_OUT', text, { hint })
}
