/**
 * Sends a command to the active controller, which may be this broker, and retries until its deadline.
 *
 * The command's id makes sure that it takes effect once. It is answered once this broker has applied the change, and if that does not take too long
 * holds the replicas of the topic that the command was about.
 */
import { isStratalogError, StratalogError, withResolvers } from '@stratalog/proto'
import type { MetadataLog } from '../metadata/metadata-log.ts'
import type { PeerRequests } from '../peer/peer-requests.ts'
import type { Clock } from '../runtime/clock.ts'
import { type ActiveController, notController, type PendingCommand } from './active-controller.ts'
import { topicOf } from './commands.ts'
import { CONTROLLER, type ControllerAnswer, type ControllerRequest, commandFor, knowsUsers } from './peer-requests.ts'

export interface CommandSenderOptions {
  readonly brokerId: number
  readonly metadataLog: MetadataLog
  readonly requests: PeerRequests
  /** The highest feature level that a broker knows; null for one that is not up. */
  readonly featureLevelMaxOf: (brokerId: number) => number | null
  readonly clock: Clock
  /** Draws from [0, 1): spreads retries. */
  readonly random: () => number
}

const PAUSE_MIN_MS = 10
const PAUSE_MAX_MS = 500

/** Errors after which the command is sent again, under its id. */
const RETRIABLE_ERRORS: ReadonlySet<string> = new Set([
  'NOT_CONTROLLER',
  'LEADER_NOT_AVAILABLE',
  'NOT_LEADER_OR_FOLLOWER',
  'BROKER_NOT_AVAILABLE',
  'NETWORK_EXCEPTION',
  'REQUEST_TIMED_OUT',
  'SHUTTING_DOWN',
  'OVERLOADED',
])

export class CommandSender {
  readonly #options: CommandSenderOptions
  readonly #activeController: ActiveController
  /** Each ends a pause before a retry. */
  readonly #wakers = new Set<() => void>()
  /** Each rejects a command that is being sent. */
  readonly #aborts = new Set<(error: StratalogError) => void>()
  readonly #stopListening: () => void
  #lastLeadership: string
  #closed = false

  /** @param activeController decides while this broker leads the metadata log. */
  constructor(options: CommandSenderOptions, activeController: ActiveController) {
    this.#options = options
    this.#activeController = activeController
    this.#lastLeadership = leadershipOf(options.metadataLog)
    this.#stopListening = options.metadataLog.onAdvance(() => this.#onAdvance())
  }

  /**
   * Errors: those of the decision; NOT_CONTROLLER, BROKER_NOT_AVAILABLE or REQUEST_TIMED_OUT when the time is up;
   * SHUTTING_DOWN.
   */
  async send(command: PendingCommand): Promise<ControllerAnswer> {
    if (this.#closed) throw new StratalogError('SHUTTING_DOWN')
    const { promise, resolve, reject } = withResolvers<ControllerAnswer>()
    this.#aborts.add(reject)
    this.#sendUntilAnswered(command).then(resolve, reject)
    try {
      return await promise
    } finally {
      this.#aborts.delete(reject)
    }
  }

  async #sendUntilAnswered(command: PendingCommand): Promise<ControllerAnswer> {
    const { clock, metadataLog, random } = this.#options
    const deadlineMs = clock.monotonicMs() + command.timeoutMs
    const topic = command.validateOnly ? null : topicOf(command.command)
    for (let pauseMs = PAUSE_MIN_MS; ; pauseMs = Math.min(PAUSE_MAX_MS, pauseMs * 2)) {
      if (this.#closed) throw new StratalogError('SHUTTING_DOWN')
      try {
        const answer = await this.#attempt(command, deadlineMs - clock.monotonicMs())
        await this.#applied(answer.metadataOffset, topic, deadlineMs - clock.monotonicMs())
        return answer
      } catch (error) {
        if (!isStratalogError(error) || !RETRIABLE_ERRORS.has(error.code) || this.#closed) throw error
        if (metadataLog.stoppedBy !== null) throw metadataLog.stoppedBy
        if (clock.monotonicMs() + pauseMs >= deadlineMs) throw error
      }
      await this.#pause(pauseMs * (0.5 + random() / 2))
    }
  }

  /** Forwards another broker's request, once. Errors: NOT_CONTROLLER, those of PeerRequests.ask and of the controller. */
  async forward(request: ControllerRequest): Promise<ControllerAnswer> {
    const { requests, metadataLog, brokerId, featureLevelMaxOf } = this.#options
    const { leaderId } = metadataLog
    if (leaderId === null || leaderId === brokerId) throw notController(metadataLog)
    const featureLevelMax = featureLevelMaxOf(leaderId)
    const command = commandFor(leaderId, featureLevelMax, request.command)
    const { user, ...rest } = request
    const signed = user !== undefined && knowsUsers(featureLevelMax) ? { ...rest, user } : rest
    return await requests.ask(leaderId, CONTROLLER, { ...signed, command, mayForward: false }, request.timeoutMs)
  }

  /** Sends nothing any more. What is under way is answered with SHUTTING_DOWN; it may take effect yet. */
  close(): void {
    this.#closed = true
    this.#stopListening()
    for (const abort of this.#aborts) abort(new StratalogError('SHUTTING_DOWN'))
    this.#wake()
  }

  async #attempt(pending: PendingCommand, remainingMs: number): Promise<ControllerAnswer> {
    const { metadataLog } = this.#options
    if (metadataLog.isLeader) {
      return await this.#activeController.submit({ ...pending, timeoutMs: Math.max(1, remainingMs) })
    }
    const { commandId, command, validateOnly, user } = pending
    if (command.type === 'found-cluster') throw notController(metadataLog)
    // A broker that does not answer may have lost the lead while it waited.
    const timeoutMs = Math.max(1, Math.min(remainingMs, CONTROLLER.timeoutMs))
    return await this.forward({ commandId, command, validateOnly, timeoutMs, mayForward: true, user })
  }

  /** Waits until this broker has applied the metadata that far, and for a while until it holds the replicas of `topic`. Errors: REQUEST_TIMED_OUT. */
  async #applied(metadataOffset: number, topic: string | null, remainingMs: number): Promise<void> {
    const { metadataLog, clock } = this.#options
    const { promise, resolve, reject } = withResolvers<void>()
    const cancel = clock.schedule(Math.max(1, remainingMs), () => {
      // Thousands of partitions take their time: the change is made, and whoever asks learns which have leaders.
      if (metadataLog.image.metadataOffset >= metadataOffset) resolve()
      else reject(notApplied(metadataOffset))
    })
    metadataLog
      .reached(metadataOffset)
      .then(() => (topic === null ? undefined : metadataLog.settled(topic)))
      .then(resolve, reject)
    try {
      await promise
    } finally {
      cancel()
    }
  }

  /** Waits; a change of leadership ends it early. */
  #pause(pauseMs: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        cancel()
        this.#wakers.delete(wake)
        resolve()
      }
      const cancel = this.#options.clock.schedule(pauseMs, wake)
      this.#wakers.add(wake)
    })
  }

  #onAdvance(): void {
    const leadership = leadershipOf(this.#options.metadataLog)
    if (leadership === this.#lastLeadership) return
    this.#lastLeadership = leadership
    this.#wake()
  }

  #wake(): void {
    for (const wake of this.#wakers) wake()
  }
}

function leadershipOf({ isLeader, leaderId, leaderEpoch }: MetadataLog): string {
  return `${leaderEpoch} ${leaderId} ${isLeader}`
}

function notApplied(metadataOffset: number): StratalogError {
  const text = `the change is made, but this broker has not applied the metadata up to offset ${metadataOffset} yet`
  return new StratalogError('REQUEST_TIMED_OUT', text)
}
