/**
 * A test fixture for delayed jobs: three brokers in virtual time, and the target queue.
 *
 * The brokers share an in-memory log. The queue's partition checks producer sequences, as a real one does.
 */
import { StratalogError } from '@stratalog/proto'
import { decodeBatchSync, readBatchHeader } from '@stratalog/proto/records'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { ProducerState } from '../../../partition/producer-state.ts'
import { MemoryLogCluster } from '../../../testing/memory-replicated-log.ts'
import { openReplica, type Replica } from '../../../testing/offsets-partition.ts'
import type { NewDelayedJob } from '../delayed-job-intake.ts'
import { DelayedJobs, type DelayedJobsOptions } from '../delayed-jobs.ts'

export const QUEUE = 'emails'

/** An injected append failure. The batch may be written although the response is an error. */
export interface Fault {
  readonly error: Error
  readonly isWritten: boolean
}

export interface EnqueuedJob {
  /** The job's value. */
  readonly value: string
  readonly atMs: number
}

export class DelayedJobsFixture {
  readonly clock: ManualClock = new ManualClock()
  readonly cluster: MemoryLogCluster = new MemoryLogCluster()
  /** The jobs that were enqueued, in queue order. */
  readonly enqueued: EnqueuedJob[] = []
  /** The fault for the next batch; null = none. */
  nextFault: () => Fault | null = () => null
  /** Called before a job is enqueued. */
  onEnqueue: (job: EnqueuedJob) => void = () => undefined
  /** Called when jobs were moved to another name, before the sender learns of it. */
  afterImport: () => unknown = () => undefined
  #name = QUEUE
  /** Null while the queue does not exist. */
  #topicId: string | null = topicIdOf(1)
  /** The topic id that the brokers know. It is stale until {@link refreshKnownTopicId} is called. */
  #knownTopicId = this.#topicId
  /** The id of the deleted topic while it can be undeleted. */
  #retainedId: string | null = null
  #topicCount = 1
  readonly #brokers: { readonly replica: Replica; readonly delayed: DelayedJobs }[] = []
  readonly #producers = new ProducerState(1000)
  #producerCount = 0

  static async open(): Promise<DelayedJobsFixture> {
    const jobs = new DelayedJobsFixture()
    for (const brokerId of [1, 2, 3]) {
      const replica = await openReplica(jobs.cluster, brokerId, jobs.clock, { checkpointBytesMin: 20_000 })
      jobs.#brokers.push({ replica, delayed: new DelayedJobs(jobs.#optionsOf(replica)) })
    }
    jobs.cluster.elect(1)
    return jobs
  }

  /** The service of the current or most recent leader. */
  get delayed(): DelayedJobs {
    return this.#brokers[(this.cluster.leaderId ?? 1) - 1]!.delayed
  }

  get replicas(): readonly Replica[] {
    return this.#brokers.map(({ replica }) => replica)
  }

  get topicId(): string | null {
    return this.#topicId
  }

  deleteTopic(): void {
    this.#topicId = null
  }

  /** Deletes the topic so that it can be undeleted. This and the next two changes are known immediately. */
  retainTopic(): void {
    this.#retainedId = this.#topicId
    this.deleteTopic()
    this.refreshKnownTopicId()
  }

  undeleteTopic(name: string = QUEUE): void {
    this.#name = name
    this.#topicId = this.#retainedId
    this.#retainedId = null
    this.refreshKnownTopicId()
  }

  purgeTopic(): void {
    this.#retainedId = null
  }

  /** Creates the topic with a new id, replacing any existing topic. */
  createTopic(): void {
    this.#topicId = topicIdOf(++this.#topicCount)
  }

  refreshKnownTopicId(): void {
    this.#knownTopicId = this.#topicId
  }

  close(): void {
    for (const { delayed } of this.#brokers) delayed.close()
  }

  #optionsOf({ partition }: Replica): DelayedJobsOptions {
    const activeOf = () => {
      if (partition.active instanceof StratalogError) throw partition.active
      return partition.active
    }
    const activeCoordinators = () => (partition.active instanceof StratalogError ? [] : [partition.active])
    return {
      coordinator: { activeCoordinators, activeOf } as unknown as DelayedJobsOptions['coordinator'],
      topicView: {
        topicIdOf: (queue) => (queue === this.#name ? this.#knownTopicId : null),
        nameOf: (topicId) => (topicId === this.#knownTopicId ? this.#name : null),
        isRetained: (topicId) => topicId === this.#retainedId,
        layoutOf: () => ({ partitionCount: 1, hasPriorities: false, isKeyOrdered: false }),
        tryCatchUp: async () => this.refreshKnownTopicId(),
        catchUp: async () => this.refreshKnownTopicId(),
      },
      appender: {
        append: async ({ topicId }, batch) => {
          this.#append(topicId, batch)
          return { baseOffset: 0 }
        },
      },
      importJobs: async (queue, request) => {
        await this.delayed.import(queue, request)
        await this.afterImport()
      },
      findJob: async () => null,
      newProducer: async () => ({ producerId: ++this.#producerCount, producerEpoch: 0 }),
      onJobsRejected: async (_queue, _jobs, error) => {
        throw error
      },
      scheduleOwners: { mayRun: () => true, charge: () => 0 },
      clock: this.clock,
      warn: () => undefined,
    }
  }

  #append(topicId: string, batch: Buffer): void {
    if (topicId !== this.#topicId) throw new StratalogError('UNKNOWN_TOPIC_ID')
    const nextFault = this.nextFault()
    if (nextFault !== null && !nextFault.isWritten) throw nextFault.error
    const { producerId, producerEpoch, baseSequence, recordCount } = readBatchHeader(batch, 0)
    const written = { producerId: producerId!, producerEpoch: producerEpoch!, baseSequence: baseSequence!, recordCount }
    const check = this.#producers.check(written)
    if (check.kind === 'refused') throw new StratalogError(check.code, check.message)
    if (check.kind === 'new' || check.kind === 'unknown') {
      const baseOffset = this.enqueued.length
      for (const { value } of decodeBatchSync(batch)) {
        const job = { value: String(value), atMs: this.clock.nowMs() }
        this.onEnqueue(job)
        this.enqueued.push(job)
      }
      const position = { baseOffset, lastOffset: this.enqueued.length - 1, leaderEpoch: 1, logAppendTimeMs: -1 }
      this.#producers.append(written, position, this.clock.nowMs())
    }
    if (nextFault !== null) throw nextFault.error
  }
}

function topicIdOf(n: number): string {
  return n.toString(16).padStart(32, '0')
}

/** Creates a delayed job that runs once, at `dueMs`. */
export function delayedJob(value: string, dueMs: number, overrides: Partial<NewDelayedJob> = {}): NewDelayedJob {
  const once = { everyMs: 0, cron: '', timeZone: '', priority: 0, unlessPut: false, key: null, headers: [] }
  return { ...once, jobId: null, dueMs, value: Buffer.from(value), ...overrides }
}
