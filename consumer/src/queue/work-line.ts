/**
 * The connection between a worker and its queue: one stream to the coordinator of the queue's group, and another one when that has changed.
 *
 * ```
 *  want, take, settle ─► gathered for one turn of the event loop ─► stream ─► jobs, answers
 *                              ▲                                      │
 *                              └── all that is not answered ◄── ended ┘
 * ```
 * The broker gives the jobs of a stream that has ended to others, so they are lost here as well.
 */
import {
  type BrokerAddress,
  type BrokerStream,
  type Client,
  DOUBT_SILENCE_MS,
  delay,
  formatAddress,
  GroupCaller,
  leaderBackoffDelayMs,
} from '@stratalog/client'
import {
  fromErrorDetail,
  isStratalogError,
  QueuesService,
  StratalogError,
  type stratalog,
  withResolvers,
} from '@stratalog/proto'

export type JobMessage = stratalog.v1.Job.$Properties
export type JobDelivery = stratalog.v1.JobDelivery.$Properties
export type JobOutcome = Omit<stratalog.v1.JobResult.$Properties, 'delivery'>

export interface WorkLineOptions {
  readonly client: Client
  readonly queue: string
  readonly group: string
  readonly lockMs: number
  readonly exclusive: boolean
  /** Jobs that were asked for with {@link WorkLine.want}. */
  readonly onJobs: (jobs: readonly JobMessage[]) => void
  /** Nothing more comes: the queue cannot be worked on. */
  readonly onFailed: (error: StratalogError) => void
}

/** A job that this worker has. */
export interface Held {
  readonly delivery: JobDelivery
  lose(error: StratalogError): void
}

interface Result {
  readonly message: stratalog.v1.JobResult.$Properties
  readonly resolve: () => void
  readonly reject: (error: StratalogError) => void
}

interface Take {
  readonly id: number
  readonly count: number
  readonly untilMs: number
  /** Nobody waits for it any more; its answer may have jobs all the same. */
  isCancelled: boolean
  readonly resolve: (jobs: readonly JobMessage[]) => void
  readonly reject: (error: unknown) => void
}

type WorkStream = BrokerStream<stratalog.v1.WorkRequest.$Properties, stratalog.v1.WorkResponse>

/** Of one request: the broker takes no longer ones. */
const TAKE_WAIT_MS_MAX = 60_000
const CHECK_MS = 1000
const LOCK_PARTS = 3
const MESSAGE_BYTES = 100
/** Of a message: the broker takes twice as much. */
const RESULTS_BYTES_MAX = 2 * 1024 * 1024
const UTF8_BYTES_MAX = 3
const IDLE_WAIT_MS = 1000
/** Messages with results: one that is being stored, and the one that comes next. */
const UNANSWERED_MAX = 2
const NONE = { now: 0, ahead: 0 }

export class WorkLine {
  readonly #options: WorkLineOptions
  readonly #groups: GroupCaller
  readonly #held = new Set<Held>()
  readonly #takes = new Map<number, Take>()
  readonly #closing = new AbortController()
  /** Jobs that were asked for and have not come: for now, and ahead of the room for them. */
  readonly #wanted = { now: 0, ahead: 0 }
  /** Of these: what the broker has not been told. */
  readonly #newWanted = { now: 0, ahead: 0 }
  #newTakes: Take[] = []
  #newCancelledTakes: number[] = []
  #newResults: Result[] = []
  /** Sent, and not answered, in order. */
  #sentResults: Result[] = []
  /** Of these, by message. */
  #sentCounts: number[] = []
  #stream: WorkStream | null = null
  #broker: BrokerAddress | null = null
  #isConnecting = false
  #isFlushDue = false
  #failureCount = 0
  #lastTakeId = 0
  #timer: NodeJS.Timeout | null = null
  #lastExtendMs = 0
  /** Called when no job is on its way after {@link stop}. */
  #onIdle: (() => void) | null = null

  constructor(options: WorkLineOptions) {
    this.#options = options
    this.#groups = new GroupCaller(options.client)
  }

  get group(): string {
    return this.#options.group
  }

  /** Jobs that the worker has now: their locks are extended until they are let go. */
  hold(job: Held): void {
    this.#held.add(job)
  }

  letGo(job: Held): void {
    this.#held.delete(job)
  }

  /** @param count more jobs. @param aheadCount more that there will be room for soon; they come when no worker waits. */
  want(count: number, aheadCount = 0): void {
    this.#wanted.now += count
    this.#wanted.ahead += aheadCount
    this.#newWanted.now += count
    this.#newWanted.ahead += aheadCount
    this.#flushSoon()
  }

  /** Jobs that were asked for and have not come. */
  get wantCount(): number {
    return this.#wanted.now
  }

  get wantAheadCount(): number {
    return this.#wanted.ahead
  }

  /** No more jobs are wanted. Resolves when none is on its way any more, or the broker does not say so in time. */
  async stop(): Promise<void> {
    for (const counts of [this.#wanted, this.#newWanted]) Object.assign(counts, NONE)
    if (this.#stream === null) return
    const idle = withResolvers<void>()
    this.#onIdle = idle.resolve
    const timer = setTimeout(idle.resolve, IDLE_WAIT_MS)
    this.#write({ stop: true }, [], [])
    await idle.promise
    clearTimeout(timer)
  }

  /** Some jobs; none when there is none in time. Errors: CANCELLED; what the broker refuses for good. */
  async take(count: number, waitMs: number, signal: AbortSignal | undefined): Promise<readonly JobMessage[]> {
    const untilMs = performance.now() + waitMs
    for (;;) {
      const jobs = await this.#takeOnce(count, untilMs, signal)
      if (jobs.length > 0 || performance.now() >= untilMs) return jobs
    }
  }

  /** Resolves when it is committed. Errors: LOCK_LOST; CLIENT_CLOSED. */
  settle(delivery: JobDelivery, outcome: JobOutcome): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#newResults.push({ message: { ...outcome, delivery }, resolve, reject })
      this.#flushSoon()
    })
  }

  /** Others are to have a job that came when nobody wanted it any more. Never rejects: otherwise they get it when its lock is over. */
  giveBack({ delivery }: JobMessage): Promise<void> {
    return this.settle(delivery ?? {}, { giveBack: true }).catch(() => undefined)
  }

  /** The broker gives what this worker still has to others. */
  close(): void {
    this.#fail(new StratalogError('CLIENT_CLOSED', 'the queue is closed'))
  }

  async #takeOnce(count: number, untilMs: number, signal: AbortSignal | undefined): Promise<readonly JobMessage[]> {
    if (this.#closing.signal.aborted) throw this.#closing.signal.reason
    if (signal?.aborted) throw new StratalogError('CANCELLED')
    this.#lastTakeId = (this.#lastTakeId + 1) % 2 ** 32
    const id = this.#lastTakeId
    const { promise, resolve, reject } = withResolvers<readonly JobMessage[]>()
    const endMs = Math.min(untilMs, performance.now() + TAKE_WAIT_MS_MAX)
    const take: Take = { id, count, untilMs: endMs, isCancelled: false, resolve, reject }
    const onAbort = (): void => {
      take.isCancelled = true
      this.#newCancelledTakes.push(id)
      this.#flushSoon()
      reject(new StratalogError('CANCELLED'))
    }
    signal?.addEventListener('abort', onAbort, { once: true })
    this.#takes.set(id, take)
    this.#newTakes.push(take)
    this.#flushSoon()
    try {
      return await promise
    } finally {
      signal?.removeEventListener('abort', onAbort)
    }
  }

  #flushSoon(): void {
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    setImmediate(() => {
      this.#isFlushDue = false
      this.#flush()
    })
  }

  #flush(): void {
    if (this.#closing.signal.aborted) {
      for (const { reject } of this.#newResults.splice(0)) reject(this.#closing.signal.reason)
      return
    }
    if (this.#stream === null) {
      void this.#connect()
      return
    }
    const { now: want, ahead: wantAhead } = this.#newWanted
    const cancelledTakes = this.#newCancelledTakes.splice(0)
    const urgentCount = want + cancelledTakes.length + this.#newTakes.length
    if (urgentCount + wantAhead + this.#newResults.length === 0) return
    // The broker would only let them wait: the next answer sends them.
    if (urgentCount === 0 && this.#sentCounts.length >= UNANSWERED_MAX) return
    Object.assign(this.#newWanted, NONE)
    this.#write({ want, wantAhead, cancelledTakes }, this.#nextResults(), this.#newTakes.splice(0))
    if (this.#newResults.length > 0) this.#flushSoon()
  }

  /** As many as the broker takes in one message. */
  #nextResults(): readonly Result[] {
    let count = 0
    let bytes = 0
    for (const { message } of this.#newResults) {
      bytes += MESSAGE_BYTES + UTF8_BYTES_MAX * (message.fail?.length ?? 0)
      if (count > 0 && bytes > RESULTS_BYTES_MAX) break
      count++
    }
    return this.#newResults.splice(0, count)
  }

  #write(request: stratalog.v1.WorkRequest.$Properties, results: readonly Result[], takes: readonly Take[]): void {
    if (results.length > 0) this.#sentCounts.push(results.length)
    for (const result of results) this.#sentResults.push(result)
    const nowMs = performance.now()
    const message = {
      ...request,
      results: results.map((result) => result.message),
      takes: takes.map(({ id, count, untilMs }) => ({ id, count, waitMs: Math.max(0, Math.ceil(untilMs - nowMs)) })),
    }
    this.#stream?.write(message, MESSAGE_BYTES * (1 + results.length + takes.length))
  }

  async #connect(): Promise<void> {
    if (this.#isConnecting) return
    this.#isConnecting = true
    const { client, queue, group, lockMs, exclusive } = this.#options
    const { signal } = this.#closing
    try {
      await delay(leaderBackoffDelayMs(this.#failureCount, Math.random), signal)
      const broker = await this.#groups.findCoordinator(group, { signal })
      signal.throwIfAborted()
      this.#broker = broker
      this.#stream = client.openStream(QueuesService.work, broker, 'fetch', {
        onMessage: (response) => this.#onResponse(response),
        onEnd: (error) => this.#onEnd(error),
      })
      // All that is open, on this stream anew.
      Object.assign(this.#newWanted, NONE)
      this.#newTakes = []
      this.#newCancelledTakes = []
      for (const { id, isCancelled } of [...this.#takes.values()]) if (isCancelled) this.#takes.delete(id)
      this.#newResults = [...this.#sentResults.splice(0), ...this.#newResults]
      const wanted = { want: this.#wanted.now, wantAhead: this.#wanted.ahead }
      this.#write({ start: { queue, group, lockMs, exclusive }, ...wanted }, this.#nextResults(), [
        ...this.#takes.values(),
      ])
      if (this.#newResults.length > 0) this.#flushSoon()
      this.#timer ??= setInterval(() => this.#check(), CHECK_MS).unref()
    } catch (error) {
      if (!signal.aborted) this.#retryOrFail(error as StratalogError)
    } finally {
      this.#isConnecting = false
    }
  }

  #onResponse(response: stratalog.v1.WorkResponse): void {
    const { jobs, aheadCount, settledCount, refusals, lost, taken, idle } = response
    this.#failureCount = 0
    if (settledCount > 0) {
      this.#answered(settledCount)
      const refused = new Map(refusals.map(({ index, error }) => [index ?? 0, error]))
      for (const [index, { resolve, reject }] of this.#sentResults.splice(0, settledCount).entries()) {
        const error = refused.get(index)
        if (error) reject(fromErrorDetail(error))
        else resolve()
      }
    }
    for (const delivery of lost)
      this.#lose((held) => isSame(held, delivery), 'its lock was over before the job was done')
    for (const { id, jobs: found } of taken) {
      const take = this.#takes.get(id ?? 0)
      this.#takes.delete(id ?? 0)
      if (take?.isCancelled) for (const job of found ?? []) void this.giveBack(job)
      else take?.resolve(found ?? [])
    }
    if (jobs.length > 0) {
      this.#wanted.now = Math.max(0, this.#wanted.now - jobs.length + aheadCount)
      this.#wanted.ahead = Math.max(0, this.#wanted.ahead - aheadCount)
      this.#options.onJobs(jobs)
    }
    if (idle) this.#onIdle?.()
  }

  #answered(count: number): void {
    let left = count
    while (left > 0 && this.#sentCounts.length > 0) {
      const first = this.#sentCounts[0]!
      if (first > left) this.#sentCounts[0] = first - left
      else this.#sentCounts.shift()
      left -= first
    }
    this.#flushSoon()
  }

  #onEnd(error: StratalogError | null): void {
    this.#stream = null
    this.#sentCounts = []
    this.#onIdle?.()
    if (this.#closing.signal.aborted) return
    this.#lose(() => true, 'the broker that gave the job is gone: others get it')
    this.#retryOrFail(error ?? new StratalogError('NETWORK_EXCEPTION', 'the broker ended the stream'))
  }

  #retryOrFail(error: StratalogError): void {
    const mayRecover = isStratalogError(error) && (error.retriable || error.code === 'SHUTTING_DOWN')
    if (!mayRecover) {
      this.#fail(error)
      return
    }
    this.#failureCount++
    const isNeeded = this.#wanted.now + this.#takes.size > 0
    if (isNeeded || this.#sentResults.length + this.#newResults.length > 0) setImmediate(() => void this.#connect())
  }

  /** Extends the locks, and leaves a broker that is silent while another one has taken over. */
  #check(): void {
    const { client, group, lockMs } = this.#options
    const stream = this.#stream
    const broker = this.#broker
    if (stream === null || broker === null) return
    const nowMs = performance.now()
    if (this.#held.size > 0 && nowMs - this.#lastExtendMs >= lockMs / LOCK_PARTS) {
      this.#lastExtendMs = nowMs
      this.#write({ extend: true }, [], [])
    }
    if (client.silentMs(broker) < DOUBT_SILENCE_MS) return
    this.#groups.findCoordinator(group, { signal: this.#closing.signal }).then(
      (holder) => {
        const isOther = formatAddress(holder) !== formatAddress(broker)
        if (!isOther || this.#stream !== stream || client.silentMs(broker) < DOUBT_SILENCE_MS) return
        stream.close()
        this.#onEnd(new StratalogError('NETWORK_EXCEPTION', `broker ${formatAddress(broker)} is silent`))
      },
      () => undefined,
    )
  }

  #lose(isLost: (held: Held) => boolean, text: string): void {
    for (const held of [...this.#held]) {
      if (!isLost(held)) continue
      this.#held.delete(held)
      held.lose(new StratalogError('LOCK_LOST', text))
    }
  }

  #fail(error: StratalogError): void {
    if (this.#closing.signal.aborted) return
    this.#closing.abort(error)
    if (this.#timer !== null) clearInterval(this.#timer)
    this.#stream?.close()
    this.#stream = null
    for (const { reject } of [...this.#sentResults.splice(0), ...this.#newResults.splice(0)]) reject(error)
    for (const { reject } of this.#takes.values()) reject(error)
    this.#takes.clear()
    this.#lose(() => true, 'the queue was closed')
    this.#options.onFailed(error)
  }
}

function isSame({ delivery }: Held, other: JobDelivery): boolean {
  const fields = ['partition', 'offset', 'attempt', 'epoch'] as const
  return fields.every((field) => (delivery[field] ?? 0) === (other[field] ?? 0))
}
