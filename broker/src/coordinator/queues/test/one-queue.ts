/** A single-partition queue with an in-memory log, for delivery tests. */
import { GroupQueues } from '../../consumer-groups/group-queues.ts'
import { JobDispatch, type JobDispatchOptions } from '../job-dispatch.ts'
import { JobLedger } from '../job-ledger.ts'
import type { DeadJob, Delivery, DeliveryId, JobContent, Outcome, QueueRules, WorkerOptions } from '../queue-types.ts'
import { Worker } from '../waiting-workers.ts'

const QUEUE_PARTITION = { groupId: 'emails', topicId: 'a'.repeat(32), partition: 0 }
const RULES = {
  attemptsMax: 5,
  backoffMs: 1000,
  backoffMaxMs: 60_000,
  ttlMs: Number.POSITIVE_INFINITY,
  isKeyOrdered: false,
  hasPriorities: false,
}

export const LOCK_MS = 30_000
const JOBS_PER_READ = 500

/** A worker that collects its deliveries in `jobs`. */
export interface TestWorker {
  readonly worker: Worker
  readonly jobs: Delivery[]
  /** The deliveries whose locks expired. */
  readonly lost: DeliveryId[]
}

export class OneQueue {
  readonly #rules: QueueRules
  readonly #options: Partial<JobDispatchOptions>
  readonly #savedState = new GroupQueues(QUEUE_PARTITION.groupId)
  readonly #contents: JobContent[] = []
  #epoch = 0
  #loadedCount = 0
  dispatch!: JobDispatch
  ledger!: JobLedger
  nowMs = 0
  /** Jobs that are waiting to be dead-lettered. */
  readonly dead: DeadJob[] = []

  constructor(rules: Partial<QueueRules> = {}, options: Partial<JobDispatchOptions> = {}) {
    this.#options = options
    this.#rules = { ...RULES, ...rules }
    this.failOver()
  }

  /** Fails over to a coordinator with the saved state. Workers must rejoin. */
  failOver(): void {
    this.ledger = new JobLedger(QUEUE_PARTITION, this.#savedState.get(QUEUE_PARTITION.topicId, 0), 0)
    this.dispatch = new JobDispatch({
      groupId: QUEUE_PARTITION.groupId,
      ledgers: [this.ledger],
      epoch: ++this.#epoch,
      rules: this.#rules,
      random: () => 0.5,
      isBehind: () => false,
      mayExpireInBackground: () => true,
      ...this.#options,
    })
    this.#loadedCount = this.ledger.nextOffset
    this.dead.length = 0
    this.run()
  }

  put(count: number, key: string | null = null, headerValues: Readonly<Record<string, string>> = {}): void {
    const headers = Object.entries(headerValues).map(([name, text]) => ({ key: name, value: Buffer.from(text) }))
    const content = { timestampMs: this.nowMs, key: key === null ? null : Buffer.from(key), value: null, headers }
    for (let i = 0; i < count; i++) this.#contents.push(content)
    this.run()
  }

  /** Adds a worker with credit for `count` jobs. */
  join(count: number, options: Partial<WorkerOptions> = {}): TestWorker {
    const [jobs, lost]: [Delivery[], DeliveryId[]] = [[], []]
    const worker = new Worker({
      lockMs: LOCK_MS,
      releasesOnDisconnect: true,
      onEnd: () => undefined,
      ...options,
      deliver: (deliveries) => {
        for (const delivery of deliveries) jobs.push(delivery)
      },
      onLost: (deliveries) => lost.push(...deliveries),
    })
    this.dispatch.grantCredit(worker, count)
    this.run()
    return { worker, jobs, lost }
  }

  leave({ worker }: TestWorker): void {
    this.dispatch.removeWorker(worker)
    this.run()
  }

  /**
   * Reports the outcome of a delivery, as a worker does.
   * @returns the error code, or null.
   */
  reportOutcome(delivery: DeliveryId, outcome: Outcome = { kind: 'done' }): string | null {
    const error = this.dispatch.applyResult({ delivery, outcome }, this.nowMs)
    this.run()
    return error?.code ?? null
  }

  advance(byMs: number): void {
    this.nowMs += byMs
    this.run()
  }

  /** Runs all pending work. */
  run(): void {
    for (let isIdle = false; !isIdle;) {
      const { dead, needingContent } = this.dispatch.run(this.nowMs)
      this.dead.push(...dead)
      for (const position of needingContent)
        this.dispatch.supplyContent(position, this.#contents[position.offset] ?? null)
      for (const record of this.dispatch.takeChanges()) this.#savedState.apply(record)
      const hasMore = this.dispatch.onSaved() || needingContent.length > 0
      isIdle = !this.#readAhead() && !hasMore
    }
  }

  #readAhead(): boolean {
    if (!this.dispatch.needsMore(0) || this.#loadedCount === this.#contents.length) return false
    const contents = this.#contents.slice(this.#loadedCount, this.#loadedCount + JOBS_PER_READ)
    this.dispatch.addNewJobs(
      0,
      contents.map((content, i) => ({ offset: this.#loadedCount + i, content })),
    )
    this.#loadedCount += contents.length
    return true
  }
}
