/**
 * Keeps a queue worker's gRPC stream (`Work`) to its group's coordinator open, across restarts, failovers and
 * re-creation of the queue.
 */
import {
  type BrokerAddress,
  type BrokerStream,
  type Client,
  delay,
  formatAddress,
  leaderBackoffDelayMs,
  UNRESPONSIVE_AFTER_MS,
} from '@stratalog/client'
import { asStratalogError, QueuesService, StratalogError, type stratalog } from '@stratalog/proto'
import { isQueueMissing } from './queue-calls.ts'

type WorkRequest = stratalog.v1.WorkRequest.$Properties

export interface WorkConnectionOptions {
  readonly client: Client
  readonly group: string
  /** Called before each stream is opened. Resolves with the id of the queue's topic; null if it does not exist. */
  readonly prepare: (signal: AbortSignal) => Promise<string | null>
  /** Whether a lost stream must be replaced now. */
  readonly isNeeded: () => boolean
  /** Called when a stream has opened. Must write the first request. */
  readonly onOpen: (topicId: string) => void
  readonly onResponse: (response: stratalog.v1.WorkResponse) => void
  /** Called when an open stream has ended. */
  readonly onStreamLost: () => void
  /** Called if the queue did not exist at `checkedMs`, a `performance.now()` value. */
  readonly onQueueMissing: (checkedMs: number) => void
  /** Called after a failed attempt, before the retry. All attempts since `sinceMs` have failed. */
  readonly onOutage: (error: StratalogError, sinceMs: number) => void
  /** Called on a permanent failure, after which no further attempt is made. */
  readonly onFailed: (error: StratalogError) => void
}

const COORDINATOR_CHECK_INTERVAL_MS = 1000

export class WorkConnection {
  readonly #options: WorkConnectionOptions
  readonly #closing = new AbortController()
  #stream: BrokerStream<WorkRequest, stratalog.v1.WorkResponse> | null = null
  #coordinatorCheckTimer: NodeJS.Timeout | undefined
  #isConnecting = false
  #failureCount = 0
  #outageSinceMs: number | null = null

  constructor(options: WorkConnectionOptions) {
    this.#options = options
  }

  get isOpen(): boolean {
    return this.#stream !== null
  }

  /** Starts connecting, unless the connection is already open, opening or closed. */
  open(): void {
    if (this.#isConnecting || this.#stream !== null || this.#closing.signal.aborted) return
    this.#isConnecting = true
    this.#connect().then(
      () => {
        this.#isConnecting = false
        this.#reopenIfNeeded()
      },
      (error: unknown) => {
        this.#isConnecting = false
        this.#onError(asStratalogError(error))
      },
    )
  }

  /** Sends a request, or drops it if no stream is open. */
  write(request: WorkRequest, bytes: number): void {
    this.#stream?.write(request, bytes)
  }

  close(): void {
    this.#closing.abort()
    clearInterval(this.#coordinatorCheckTimer)
    this.#stream?.close()
    this.#stream = null
  }

  async #connect(): Promise<void> {
    const { client, group, prepare, onOpen, onQueueMissing } = this.#options
    const { signal } = this.#closing
    await delay(leaderBackoffDelayMs(this.#failureCount, Math.random), signal)
    const broker = await client.groups.findCoordinator(group, { signal })
    const checkedMs = performance.now()
    const topicId = await prepare(signal)
    if (signal.aborted) return
    if (topicId === null) {
      this.#failureCount++
      this.#outageSinceMs = null
      onQueueMissing(checkedMs)
      return
    }
    this.#stream = client.openStream(QueuesService.work, broker, 'fetch', {
      onMessage: (response) => {
        this.#resetFailures()
        this.#options.onResponse(response)
      },
      onEnd: (error) => this.#onEnd(error ?? new StratalogError('NETWORK_EXCEPTION', 'the broker ended the stream')),
    })
    this.#coordinatorCheckTimer = setInterval(
      () => void this.#checkCoordinator(broker),
      COORDINATOR_CHECK_INTERVAL_MS,
    ).unref()
    onOpen(topicId)
  }

  #resetFailures(): void {
    this.#failureCount = 0
    this.#outageSinceMs = null
  }

  #onEnd(error: StratalogError): void {
    this.#stream = null
    clearInterval(this.#coordinatorCheckTimer)
    if (this.#closing.signal.aborted) return
    this.#options.onStreamLost()
    // Report the queue as missing at time 0, so that no waiting `take` call expires yet. The queue may already have
    // been re-created.
    if (isQueueMissing(error)) this.#options.onQueueMissing(0)
    this.#onError(error)
  }

  #onError(error: StratalogError): void {
    if (this.#closing.signal.aborted) return
    if (!error.retriable && !isQueueMissing(error)) {
      this.#options.onFailed(error)
      return
    }
    this.#failureCount++
    this.#outageSinceMs ??= performance.now()
    this.#options.onOutage(error, this.#outageSinceMs)
    this.#reopenIfNeeded()
  }

  #reopenIfNeeded(): void {
    if (this.#options.isNeeded()) this.open()
    else this.#outageSinceMs = null
  }

  /** Closes the stream if its broker is silent and another broker has become the coordinator. */
  async #checkCoordinator(broker: BrokerAddress): Promise<void> {
    const { client, group } = this.#options
    const stream = this.#stream
    if (client.silentMs(broker) < UNRESPONSIVE_AFTER_MS) {
      // Treat a live connection as recovered, because an idle worker may receive no response for a long time.
      this.#resetFailures()
      return
    }
    const coordinator = await client.groups.findCoordinator(group, { signal: this.#closing.signal }).catch(() => broker)
    const hasCoordinatorMoved = formatAddress(coordinator) !== formatAddress(broker)
    if (
      !hasCoordinatorMoved ||
      stream === null ||
      this.#stream !== stream ||
      client.silentMs(broker) < UNRESPONSIVE_AFTER_MS
    )
      return
    stream.close()
    this.#onEnd(new StratalogError('NETWORK_EXCEPTION', `broker ${formatAddress(broker)} is silent`))
  }
}
