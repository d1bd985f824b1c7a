/**
 * Serves the schema registry for one leader term. It applies commands one at a time, and feeds the changes to the copies
 * on other brokers.
 *
 * Invariant: the state contains only committed entries.
 * Invariant: a response that writes nothing is sent only after a majority has confirmed the leadership. A deposed leader
 * could otherwise deny an id that its successor has issued.
 */

import { StratalogError } from '@stratalog/proto'
import { recoveryCountAt } from '@stratalog/proto/records'
import {
  ChangeFeed,
  type CommandResult,
  checkedEntry,
  type DecisionContext,
  decide,
  encodeEntry,
  type FeedCursor,
  type FeedLimits,
  type FeedPage,
  type RegistryCommand,
  type RegistryEntry,
  type RegistryState,
} from '@stratalog/registry/state'
import type { ReplicatedLog } from '../../replication/replicated-log.ts'
import { atCapacity, reportCapacity } from '../../runtime/capacities.ts'
import type { Clock } from '../../runtime/clock.ts'
import { current, type Live } from '../../runtime/live.ts'
import { SerialQueue } from '../../runtime/semaphore.ts'
import type { EpochCoordinator } from '../coordinator-partition.ts'
import { RecordAppender } from '../record-appender.ts'

export interface ActiveRegistryOptions {
  readonly log: ReplicatedLog
  readonly clock: Clock
  readonly sizeBytesMax: Live<number>
  readonly state: RegistryState
  readonly epoch: number
  /** The leader epoch of the metadata log. */
  readonly controllerEpoch: () => number
  /** The ids to skip. It is set to 0 once they have been skipped. */
  readonly idGap?: { count: number }
  readonly feedLimits: FeedLimits | undefined
  /** Distinguishes this coordinator from all others, including earlier ones of the same epoch. */
  readonly feedId: string
  /** Called when an append has failed, so that the state must be loaded again. */
  readonly onFailed: (error: StratalogError) => void
}

/** Commands queue up while the log cannot commit. */
const PENDING_COUNT_MAX = 256
/** A confirmation request can be dropped, and the caller retries after this time. */
const CONFIRMATION_TIMEOUT_MS = 1000

export class ActiveRegistry implements EpochCoordinator {
  readonly #options: ActiveRegistryOptions
  readonly #feed: ChangeFeed
  readonly #appender: RecordAppender<RegistryEntry>
  readonly #commands = new SerialQueue()
  #pendingCount = 0
  #endedBy: StratalogError | null = null

  constructor(options: ActiveRegistryOptions) {
    this.#options = options
    this.#feed = new ChangeFeed(options.feedId, options.state.entries(), options.feedLimits)
    this.#appender = new RecordAppender(options.log, encodeEntry, options.clock, options.onFailed)
  }

  /** The page includes every change that was acknowledged before the call, by any leader. */
  async pageAfter(cursor: FeedCursor): Promise<FeedPage> {
    await this.#confirmLeadership()
    return this.#feed.pageAfter(cursor)
  }

  /** After a retriable error, the command may still take effect. */
  async execute(command: RegistryCommand): Promise<CommandResult> {
    if (this.#pendingCount >= PENDING_COUNT_MAX) throw atCapacity('schema-requests', new StratalogError('OVERLOADED'))
    this.#pendingCount++
    try {
      await this.#confirmLeadership()
      return await this.#commands.run(() => this.#apply(command))
    } finally {
      this.#pendingCount--
    }
  }

  end(error: StratalogError): void {
    this.#endedBy ??= error
    this.#appender.end(error)
  }

  async #apply(command: RegistryCommand): Promise<CommandResult> {
    if (this.#endedBy !== null) throw this.#endedBy
    const { state, sizeBytesMax, epoch, controllerEpoch, idGap } = this.#options
    const context: DecisionContext = {
      sizeBytesMax: current(sizeBytesMax),
      // The metadata log counts too: its recovery can lose the topic, whose epochs then start again.
      recoveryCount: recoveryCountAt(epoch) + recoveryCountAt(controllerEpoch()),
      skippedIdCount: idGap?.count ?? 0,
      onFull: (reason) => reportCapacity('schemas', reason),
    }
    const { entries, result } = decide(state, command, context)
    if (idGap && command.type === 'register' && command.id === null && entries.some(({ kind }) => kind === 'sequence'))
      idGap.count = 0
    // An invalid record would make every later load fail.
    for (const entry of entries) checkedEntry(entry)
    await this.#appender.append(entries, true)
    for (const entry of entries) {
      state.apply(entry)
      this.#feed.add(entry)
    }
    return result
  }

  async #confirmLeadership(): Promise<void> {
    const { log, clock } = this.#options
    const isConfirmed = await new Promise<boolean>((resolve) => {
      const cancel = clock.schedule(CONFIRMATION_TIMEOUT_MS, () => resolve(false))
      log.confirmLeadership(() => {
        cancel()
        resolve(true)
      })
    })
    if (this.#endedBy !== null) throw this.#endedBy
    if (!isConfirmed) throw new StratalogError('COORDINATOR_NOT_AVAILABLE', 'no majority has confirmed the leader')
  }
}
