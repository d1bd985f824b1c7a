/**
 * A work queue: jobs are put, and each is done by one of the workers that share it.
 *
 * A queue is a topic, so its jobs are as durable as records, and a group, whose coordinator hands them out. It is made on first use, with a
 * second one for its dead letters.
 */
import {
  BYTES_SERDE,
  Client,
  type ClientOptions,
  checkClientOptions,
  createClient,
  delay,
  invalidOption,
} from '@stratalog/client'
import { createProducer, type Producer, SendBatchError } from '@stratalog/producer'
import { DEAD_SUFFIX, QueuesService, type StratalogError, type stratalog } from '@stratalog/proto'
import type { RecordBytes } from '@stratalog/proto/records'
import { retrying } from '../retrying.ts'
import { bufferOf, idOf, Job } from './job.ts'
import { JobRunner } from './job-runner.ts'
import { putWhenRoom } from './put-when-room.ts'
import {
  type AnyWorkOptions,
  PRIORITY_PARTITIONS,
  type PutOptions,
  type QueueOptions,
  type ResolvedQueueOptions,
  resolveConcurrency,
  resolvePutOptions,
  resolveQueueOptions,
  resolveTakeOptions,
  type TakeOptions,
  type TransactionalWorkOptions,
  type WorkOptions,
} from './queue-options.ts'
import { answerJob, type RequestOptions, requestJob } from './request.ts'
import { type JobMessage, WorkLine } from './work-line.ts'

export interface QueueStats {
  /** Jobs that a worker could have now. */
  readonly ready: number
  /** Jobs that workers have. */
  readonly taken: number
  /** Jobs that come again later. */
  readonly delayed: number
  /** Jobs that are to be put later. */
  readonly scheduled: number
  /** Jobs that are with the dead letters; null for a queue that has none. */
  readonly dead: number | null
  /** When the oldest job that is not done was put, ms since 1970; null when there is none. */
  readonly oldestAt: number | null
  readonly waitingWorkers: number
}

/** A job that was only looked at. */
export interface PeekedJob<T> extends Pick<Job<T>, 'id' | 'value' | 'key' | 'headers' | 'attempt' | 'putAt'> {}

const ADDED_HEADERS = /^stratalog\.dead-letter\./
const RETRIED_AT_ONCE = 100
/** For jobs that were counted a moment ago: the coordinator may still be reading them, or somebody else has taken them. */
const COUNTED_WAIT_MS = 2000
const JOIN_POLL_MS = { first: 20, max: 1000 }

/** @param client stays open when the queue is closed; or options for a client of its own. Errors: INVALID_CONFIG. */
export function createQueue<T = unknown>(
  client: Client | ClientOptions,
  name: string,
  options: QueueOptions<T> = {},
): Queue<T> {
  const resolved = resolveQueueOptions(name, options)
  if (client instanceof Client) return new Queue(client, name, resolved, false)
  checkClientOptions('createQueue', client, {})
  return new Queue(createClient(client), name, resolved, true)
}

export class Queue<T = unknown> implements AsyncIterable<Job<T>>, AsyncDisposable {
  readonly name: string
  readonly client: Client
  readonly #options: ResolvedQueueOptions<T>
  readonly #ownsClient: boolean
  readonly #runners = new Set<JobRunner<T>>()
  #producer: Producer | null = null
  #creating: Promise<boolean> | null = null
  #isCreated = false
  #taking: WorkLine | null = null

  constructor(client: Client, name: string, options: ResolvedQueueOptions<T>, ownsClient: boolean) {
    this.client = client
    this.#ownsClient = ownsClient
    this.name = name
    this.#options = options
  }

  /**
   * Resolves with the job's id when a majority of the brokers has it on disk. Errors: those of Producer.send, such as DELIVERY_TIMED_OUT, after
   * which it may have been put; QUEUE_FULL, after which it was not.
   */
  async put(value: T, options: PutOptions = {}): Promise<string> {
    try {
      const [id] = await this.putMany([value], options)
      return id!
    } catch (error) {
      throw error instanceof SendBatchError ? error.errors[0] : error
    }
  }

  /** In this order. Errors: SendBatchError, with the outcome of each job. */
  async putMany(values: readonly T[], options: PutOptions = {}): Promise<string[]> {
    const { headers, later, roomTimeoutMs } = resolvePutOptions(options)
    if (values.length > 1) {
      if (later?.id) throw invalidOption('id', later.id, 'given for one job')
      if (roomTimeoutMs !== null) throw invalidOption('timeoutMs', roomTimeoutMs, 'given for one job')
    }
    const { key = null, priority, signal } = options
    const hasPriorities = await this.#ensure(priority !== undefined)
    if (priority !== undefined && priority !== 'normal' && !hasPriorities) {
      throw invalidOption('priority', priority, `normal, as the queue '${this.name}' was created without priorities`)
    }
    const level = PRIORITY_PARTITIONS[priority ?? 'normal']
    const { serde } = this.#options
    if (later !== null) {
      const jobs = values.map((value) => ({
        ...{ ...later, priority: level, value: bytesOf(serde.serialize(value, this.name)), key: bytesOf(key) },
        headers: Object.entries(headers).map(([name, text]) => ({ key: name, value: bytesOf(text) })),
      }))
      const put = () => this.client.call(QueuesService.delayJobs, { queue: this.name, jobs }, { signal })
      // What is put unless it is there can be put again.
      const patienceMs = later.unlessPut ? this.client.options.requestTimeoutMs : 0
      return (await retrying(patienceMs, signal, put)).ids
    }
    const records = values.map((value) => ({
      ...{ topic: this.name, key, ...(hasPriorities && { partition: level }) },
      value: serde.serialize(value, this.name),
      headers,
    }))
    if (roomTimeoutMs !== null && records.length > 0) {
      return [idOf(await putWhenRoom(this.client, records[0]!, roomTimeoutMs, signal))]
    }
    this.#producer ??= createProducer(this.client)
    const acks = await this.#producer.sendBatch(records, { signal })
    return acks.map(idOf)
  }

  /**
   * Puts a job and resolves with what the handler of its worker returns, as JSON. Errors: JOB_FAILED with the reason when nobody could do it;
   * REQUEST_TIMED_OUT, after which it may be done all the same.
   */
  async request<Answer = unknown>(value: T, options: RequestOptions = {}): Promise<Answer> {
    await this.#ensure()
    const job = this.#options.serde.serialize(value, this.name)
    return (await requestJob(this.client, this.name, job, options)) as Answer
  }

  /** Takes back a job that was to be put later. @returns false when it is in the queue already. @param id as `put` has returned it. */
  async cancel(id: string): Promise<boolean> {
    return (await this.client.call(QueuesService.cancelJob, { queue: this.name, id })).cancelled
  }

  take(options: TakeOptions & { readonly count: number }): Promise<Job<T>[]>
  take(options: TakeOptions & { readonly waitMs: number }): Promise<Job<T> | null>
  take(options?: TakeOptions): Promise<Job<T>>
  /** One job, or null when there is none within `waitMs`; with `count` a list. Errors: CANCELLED; INCONSISTENT_GROUP_PROTOCOL; rights. */
  async take(options: TakeOptions = {}): Promise<Job<T>[] | Job<T> | null> {
    const { count, waitMs } = resolveTakeOptions(options)
    if (!this.#isCreated) await retrying(waitMs, options.signal, () => this.#ensure())
    this.#taking ??= this.#line(
      () => undefined,
      () => {
        this.#taking = null
      },
    )
    const line = this.#taking
    const messages = await line.take(count, waitMs, options.signal)
    const jobs = messages.map((message) => this.#job(message, line))
    return options.count === undefined ? (jobs[0] ?? null) : jobs
  }

  /** Jobs one by one, for ever. Each must be ended before the next one is asked for, or it comes again when the loop has ended. */
  async *[Symbol.asyncIterator](): AsyncGenerator<Job<T>> {
    for (;;) {
      const job = await this.take()
      yield job
    }
  }

  run<OutKey, OutValue>(options: TransactionalWorkOptions<T, OutKey, OutValue>): Promise<void>
  run(options: WorkOptions<T>): Promise<void>
  /** Works until the signal comes, or the queue is closed. Errors: what makes work impossible, such as missing rights. */
  async run(options: AnyWorkOptions<T>): Promise<void> {
    const concurrency = resolveConcurrency(options)
    const { signal } = options
    try {
      // Its connection to the queue is as patient.
      await retrying(Number.POSITIVE_INFINITY, signal, () => this.#ensure())
    } catch (error) {
      if (signal?.aborted) return
      throw error
    }
    const runner: JobRunner<T> = new JobRunner(options, concurrency, {
      open: (onJobs, onFailed) => this.#line(onJobs, onFailed, options.exclusive ?? false),
      job: (message, line) => this.#job(message, line, options.transactions !== undefined),
      // Other groups work on copies: nobody waits for their answers.
      answer: async (job, value) => {
        if (this.#options.group === this.name) await answerJob(this.client, this.name, job, value)
      },
      logger: this.client.options.logger,
      endTimeoutMs: this.client.options.requestTimeoutMs,
      queue: this.name,
    })
    this.#runners.add(runner)
    try {
      await runner.run()
    } finally {
      this.#runners.delete(runner)
    }
  }

  async stats(): Promise<QueueStats> {
    const { ready, taken, delayed, scheduled, dead, oldestAtMs, waitingWorkers } = await this.#describe()
    const known = { dead: dead === -1 ? null : dead, oldestAt: oldestAtMs === -1 ? null : oldestAtMs }
    return { ready, taken, delayed, scheduled, waitingWorkers, ...known }
  }

  /** The next jobs, which stay where they are. */
  async peek(count = 10): Promise<PeekedJob<T>[]> {
    await this.#ensure()
    const { jobs } = await this.client.call(QueuesService.peekJobs, { ...this.#place(), count })
    return jobs.map((message) => {
      const { delivery, key, value, headers, putAtMs } = message
      const bytes = bufferOf(value)
      return {
        id: idOf(delivery ?? {}),
        key: bufferOf(key)?.toString() ?? null,
        value: (bytes === null ? null : this.#options.serde.deserialize(bytes, this.name)) as T,
        headers: (headers ?? []).map((header) => ({ key: header.key ?? '', value: bufferOf(header.value) })),
        attempt: delivery?.attempt ?? 0,
        putAt: putAtMs ?? 0,
      }
    })
  }

  /** Resolves when all jobs that are there now are done, or with the dead letters. Errors: CANCELLED. */
  async join({ signal }: { readonly signal?: AbortSignal } = {}): Promise<void> {
    const ends = (await this.#describe()).partitions.map(({ endOffset }) => endOffset ?? 0)
    for (let pauseMs = JOIN_POLL_MS.first; ; pauseMs = Math.min(JOIN_POLL_MS.max, 2 * pauseMs)) {
      const { partitions } = await this.#describe()
      if (partitions.every(({ firstOpenOffset }, partition) => (firstOpenOffset ?? 0) >= (ends[partition] ?? 0))) return
      await delay(pauseMs, signal)
    }
  }

  /** Drops all jobs that are there now, also those that workers have. */
  async purge(): Promise<void> {
    await this.#ensure()
    await this.client.call(QueuesService.purgeQueue, this.#place())
  }

  /** Jobs that nobody could do: a queue of its own. */
  get dead(): DeadLetterQueue<T> {
    return new DeadLetterQueue(this)
  }

  /** Finishes the jobs under way, and puts what is still to be put. */
  async close(): Promise<void> {
    await Promise.all([...this.#runners].map((runner) => runner.stop()))
    this.#taking?.close()
    await this.#producer?.close()
    if (this.#ownsClient) await this.client.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #line(
    onJobs: (jobs: readonly JobMessage[]) => void,
    onFailed: (error: StratalogError) => void,
    exclusive = false,
  ): WorkLine {
    const { group, lockMs } = this.#options
    return new WorkLine({ client: this.client, queue: this.name, group, lockMs, exclusive, onJobs, onFailed })
  }

  #job(message: JobMessage, line: WorkLine, isTransactional = false): Job<T> {
    return new Job(this.name, message, line, this.#options.serde, isTransactional)
  }

  #place(): { readonly queue: string; readonly group: string } {
    return { queue: this.name, group: this.#options.group }
  }

  async #describe(): Promise<stratalog.v1.DescribeQueueResponse> {
    await this.#ensure()
    return await this.client.call(QueuesService.describeQueue, this.#place())
  }

  /** Creates the queue unless it is there. @returns whether it has priorities. */
  #ensure(withPriorities = false): Promise<boolean> {
    this.#creating ??= this.#create(withPriorities).catch((error: unknown) => {
      this.#creating = null
      throw error
    })
    return this.#creating
  }

  async #create(withPriorities: boolean): Promise<boolean> {
    const { partitionCount, byKey, priorities } = this.#options
    const request = { queue: this.name, partitionCount, byKey, priorities: priorities || withPriorities }
    const created = await this.client.call(QueuesService.createQueue, request)
    this.client.followBrokers(this.name)
    this.#isCreated = true
    return created.priorities
  }
}

/** The dead letters of a queue. */
export class DeadLetterQueue<T> {
  readonly #source: Queue<T>
  readonly #queue: Queue<Buffer>

  constructor(source: Queue<T>) {
    this.#source = source
    this.#queue = createQueue<Buffer>(source.client, source.name + DEAD_SUFFIX, { serde: BYTES_SERDE })
  }

  /** With headers that say where each comes from and why: see DEAD_LETTER_HEADERS. */
  peek(count?: number): Promise<PeekedJob<Buffer>[]> {
    return this.#queue.peek(count)
  }

  async count(): Promise<number> {
    return (await this.#queue.stats()).ready
  }

  /** Puts all that are there now back into the queue. @returns how many. */
  async retry(): Promise<number> {
    const producer = createProducer(this.#source.client)
    let count = 0
    try {
      for (let left = await this.count(); left > 0; ) {
        const jobs = await this.#queue.take({ count: Math.min(left, RETRIED_AT_ONCE), waitMs: COUNTED_WAIT_MS })
        if (jobs.length === 0) break
        const records = jobs.map(({ key, value, headers }) => ({
          ...{ topic: this.#source.name, key, value },
          headers: Object.fromEntries(
            headers.filter((header) => !ADDED_HEADERS.test(header.key)).map((h) => [h.key, h.value]),
          ),
        }))
        await producer.sendBatch(records as Parameters<typeof producer.sendBatch>[0])
        await Promise.all(jobs.map((job) => job.done()))
        count += jobs.length
        left -= jobs.length
      }
      return count
    } finally {
      await producer.close()
      await this.#queue.close()
    }
  }

  purge(): Promise<void> {
    return this.#queue.purge()
  }
}

function bytesOf(content: RecordBytes): Uint8Array | null {
  return typeof content === 'string' ? Buffer.from(content) : content
}
