/**
 * Sends a command to the active controller, which may be this broker, and retries until its deadline.
 *
 * The command id makes retries idempotent. A command completes once this broker has applied the change and has opened
 * the replicas of the affected topic. If the deadline passes while the replicas are being opened, it still succeeds.
 */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import { exponentialDelayMs, withJitter } from '@stratalog/proto/waiting'
import type { MetadataLog } from '../metadata/metadata-log.ts'
import { isCutOffStandby } from '../metadata/sites.ts'
import type { PeerRequests } from '../peer/peer-requests.ts'
import type { Clock } from '../runtime/clock.ts'
import { type ActiveController, notControllerError, type PendingCommand } from './active-controller.ts'
import { topicOf } from './commands.ts'
import { CONTROLLER_REQUEST, type ControllerRequest, type ControllerResponse } from './peer-requests.ts'

export interface CommandSenderOptions {
  readonly brokerId: number
  readonly metadataLog: MetadataLog
  readonly requests: PeerRequests
  /** Returns the highest feature level that a broker supports; null if it is down. */
  readonly featureLevelMaxOf: (brokerId: number) => number | null
  /** Says why this broker's disk stores nothing now, as a clause; null if it does. Default: null. */
  readonly diskBlockage?: () => string | null
  readonly clock: Clock
  /** Returns numbers in [0, 1), for retry jitter. */
  readonly random: () => number
}

const BACKOFF = { initialMs: 10, maxMs: 500 }
const DISK_CHECK_INTERVAL_MS = 500

/** Errors after which the command is retried with the same id. */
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

/** Errors of the active controller's disk. It hands over its leadership within {@link HANDOVER_MS}, if it can. */
const DISK_ERRORS: ReadonlySet<string> = new Set(['DISK_FULL', 'STORAGE_ERROR'])
const HANDOVER_MS = 5000

export class CommandSender {
  readonly #options: CommandSenderOptions
  readonly #activeController: ActiveController
  /** Callbacks that end the current retry backoffs. */
  readonly #wakers = new Set<() => void>()
  /** Callbacks that reject the commands in flight. */
  readonly #aborts = new Set<(error: StratalogError) => void>()
  readonly #stopListening: () => void
  #lastLeadership: string
  #closed = false

  /** @param activeController handles the commands locally while this broker leads the metadata log. */
  constructor(options: CommandSenderOptions, activeController: ActiveController) {
    this.#options = options
    this.#activeController = activeController
    this.#lastLeadership = leadershipOf(options.metadataLog)
    this.#stopListening = options.metadataLog.onAdvance(() => this.#onAdvance())
  }

  /**
   * Sends a command and resolves once this broker has applied it.
   *
   * Errors: any error with which the controller rejects the command; NOT_CONTROLLER, BROKER_NOT_AVAILABLE or
   * REQUEST_TIMED_OUT at the deadline; NETWORK_EXCEPTION once this broker's disk stores nothing; SHUTTING_DOWN.
   */
  async send(command: PendingCommand): Promise<ControllerResponse> {
    if (this.#closed) throw new StratalogError('SHUTTING_DOWN')
    const { promise, resolve, reject } = Promise.withResolvers<ControllerResponse>()
    this.#aborts.add(reject)
    this.#sendWithRetries(command).then(resolve, reject)
    try {
      return await promise
    } finally {
      this.#aborts.delete(reject)
    }
  }

  /** A standby broker that is cut off refuses a client's command at once, so that the client tries another broker. */
  assertNotCutOff(): void {
    const { brokerId, metadataLog, featureLevelMaxOf } = this.#options
    const { image, leaderId } = metadataLog
    const isUp = (id: number): boolean => id === brokerId || featureLevelMaxOf(id) !== null
    if (!isCutOffStandby(image, brokerId, isUp) || (leaderId !== null && isUp(leaderId))) return
    const text = `standby broker ${brokerId} cannot reach the active site ${image.sites.active}`
    throw new StratalogError('NOT_CONTROLLER', text)
  }

  /** So does a broker whose disk keeps it from applying the change. */
  assertCanApply(): void {
    if (this.#diskBlockage !== null) throw this.#blockedError('NOT_CONTROLLER')
  }

  #blockedError(code: 'NOT_CONTROLLER' | 'NETWORK_EXCEPTION'): StratalogError {
    const text = `broker ${this.#options.brokerId} cannot apply a metadata change, because ${this.#diskBlockage}`
    return new StratalogError(code, text, { hint: 'Use another broker. `stratalog cluster health` shows the disks.' })
  }

  get #diskBlockage(): string | null {
    return this.#options.diskBlockage?.() ?? null
  }

  async #sendWithRetries(command: PendingCommand): Promise<ControllerResponse> {
    const { clock, metadataLog, random } = this.#options
    const startMs = clock.monotonicMs()
    const deadlineMs = startMs + command.timeoutMs
    const topic = command.validateOnly ? null : topicOf(command.command)
    for (let attempt = 1; ; attempt++) {
      const backoffMs = exponentialDelayMs(attempt, BACKOFF)
      if (this.#closed) throw new StratalogError('SHUTTING_DOWN')
      try {
        const response = await this.#attempt(command, Math.ceil(deadlineMs - clock.monotonicMs()))
        // The response has the whole result, so a broker whose disk hangs can still issue producer ids.
        if (command.command.type === 'allocate-producer-ids') return response
        await this.#waitUntilApplied(response.metadataOffset, topic, deadlineMs - clock.monotonicMs())
        return response
      } catch (error) {
        if (!isStratalogError(error) || this.#closed) throw error
        const mayHandOver = metadataLog.image.controllers.length > 1 && clock.monotonicMs() < startMs + HANDOVER_MS
        if (!RETRIABLE_ERRORS.has(error.code) && !(mayHandOver && DISK_ERRORS.has(error.code))) throw error
        if (metadataLog.stoppedBy !== null) throw metadataLog.stoppedBy
        // Clients take this code for a lost response, and repeat the change with its id on another broker.
        if (this.#diskBlockage !== null) throw this.#blockedError('NETWORK_EXCEPTION')
        if (clock.monotonicMs() + backoffMs >= deadlineMs) throw error
      }
      await this.#backOff(withJitter(backoffMs, random()))
    }
  }

  /**
   * Sends a request to the active controller, without retries. The receiver does not forward it again.
   * Errors: NOT_CONTROLLER, and any error of PeerRequests.send or of the controller.
   */
  async forward(request: ControllerRequest): Promise<ControllerResponse> {
    const { requests, metadataLog, brokerId } = this.#options
    const { leaderId } = metadataLog
    if (leaderId === null || leaderId === brokerId) throw notControllerError(metadataLog)
    return await requests.send(leaderId, CONTROLLER_REQUEST, { ...request, mayForward: false }, request.timeoutMs)
  }

  /** Stops sending. Commands in flight fail with SHUTTING_DOWN but may still take effect. */
  close(): void {
    this.#closed = true
    this.#stopListening()
    for (const abort of this.#aborts) abort(new StratalogError('SHUTTING_DOWN'))
    this.#wake()
  }

  async #attempt(pending: PendingCommand, remainingMs: number): Promise<ControllerResponse> {
    const { metadataLog } = this.#options
    if (metadataLog.isLeader) {
      return await this.#activeController.submit({ ...pending, timeoutMs: Math.max(1, remainingMs) })
    }
    const { commandId, command, validateOnly, user } = pending
    if (command.type === 'found-cluster' || command.type === 'migrate-level' || command.type === 'reconcile')
      throw notControllerError(metadataLog)
    // Limit each attempt, because an unresponsive broker may have lost its leadership meanwhile.
    const timeoutMs = Math.max(1, Math.min(remainingMs, CONTROLLER_REQUEST.timeoutMs))
    return await this.forward({ commandId, command, validateOnly, timeoutMs, mayForward: true, user })
  }

  /**
   * Waits until this broker has applied the metadata up to the offset and, for a limited time, until it has opened the
   * replicas of `topic`. Errors: REQUEST_TIMED_OUT, also as soon as the disk is known to store nothing.
   */
  async #waitUntilApplied(metadataOffset: number, topic: string | null, remainingMs: number): Promise<void> {
    const { metadataLog, clock } = this.#options
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const stopWaiting = (): void => {
      // Succeed even if the replicas are not open yet, because opening thousands of them takes time. The change is
      // committed, and clients can query which partitions have leaders.
      if (metadataLog.image.metadataOffset >= metadataOffset) resolve()
      else reject(notAppliedError(metadataOffset))
    }
    const cancelTimeout = clock.schedule(Math.max(1, remainingMs), stopWaiting)
    const cancelChecks = clock.every(DISK_CHECK_INTERVAL_MS, () => {
      if (this.#diskBlockage !== null) stopWaiting()
    })
    metadataLog
      .whenApplied(metadataOffset)
      .then(() => (topic === null ? undefined : metadataLog.whenTopicApplied(topic)))
      .then(resolve, reject)
    await promise.finally(() => {
      cancelTimeout()
      cancelChecks()
    })
  }

  /** Waits for `backoffMs`, or until the leadership of the metadata log changes. */
  #backOff(backoffMs: number): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        cancel()
        this.#wakers.delete(wake)
        resolve()
      }
      const cancel = this.#options.clock.schedule(backoffMs, wake)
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

/** Returns a string that changes whenever the leadership of the metadata log does. */
function leadershipOf({ isLeader, leaderId, leaderEpoch }: MetadataLog): string {
  return `${leaderEpoch} ${leaderId} ${isLeader}`
}

function notAppliedError(metadataOffset: number): StratalogError {
  const text = `the change is committed, but this broker has not applied the metadata up to offset ${metadataOffset} yet`
  return new StratalogError('REQUEST_TIMED_OUT', text)
}
