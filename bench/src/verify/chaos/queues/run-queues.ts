/**
 * The scenario `queues`: jobs are enqueued and processed while workers and brokers are killed, paused and disconnected.
 * Each process records its events in a history, and the histories are checked at the end.
 *
 * ```
 * fault ─> heal ─> no backlog, and new jobs start promptly ─> next fault ... ─> the queue is empty ─> check
 * ```
 */
import { readdir } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { formatAddress, GroupCaller } from '@stratalog/client'
import { createQueue, type Queue, type QueueStats } from '@stratalog/consumer'
import { QueuesService } from '@stratalog/proto'
import type { ChaosBroker } from '../broker/chaos-broker.ts'
import { partitionsOf } from '../broker/cluster-health.ts'
import { FaultRun, type FaultRunOptions, type FaultRunReport } from '../fault-run.ts'
import type { GroupFaultContext } from '../groups/group-faults.ts'
import { GroupMember } from '../groups/members.ts'
import { checkFaultNames } from '../nemesis/faults.ts'
import { openQueueHistory, type QueueHistory, readQueueHistory } from './job-event.ts'
import { FIRST_PROBE_JOB, type PlannedJob } from './job-plan.ts'
import { QueueChecker, type QueueVerdict } from './queue-checker.ts'
import { queueFaults } from './queue-faults.ts'

export interface QueueRunOptions extends FaultRunOptions {
  /** Number of workers. Every second worker takes jobs manually instead of using a handler. */
  readonly workerCount: number
  readonly partitionCount: number
  /** Jobs per second. */
  readonly rate: number
  readonly lockMs: number
  /** Maximum time until a waiting worker gets a ready job while there is no fault, ms. */
  readonly waitMsMax: number
}

type Counts = Pick<QueueStats, 'ready' | 'taken' | 'delayed' | 'scheduled' | 'waitingWorkers'>

export interface QueueReport extends FaultRunReport {
  readonly verdict: QueueVerdict
}

const QUEUE = 'jobs'
const ATTEMPTS_MAX = 5
const PRODUCER_COUNT = 2
const POLL_INTERVAL_MS = 200
/** Time without progress that counts as stuck, even on a slow machine. */
const STUCK_MS = 30_000
/** Longer than STUCK_MS, because the last jobs may have to wait for the longest retry backoff. */
const DRAIN_STUCK_MS = 60_000
/**
 * The queue counts as idle after this many consecutive polls have found waiting workers, and no more ready jobs than
 * are enqueued in half a second.
 */
const IDLE_POLLS_MIN = 10
const PROBE_COUNT = 10
const PROBE_PAUSE_MS = 50
const DEAD_LETTER_BATCH_SIZE = 500

/** Runs the scenario. Throws if the run cannot be set up or executed. */
export async function runQueues(options: QueueRunOptions): Promise<QueueReport> {
  await using run = await FaultRun.start(options, partitionsOf(QUEUE, options.partitionCount), { hasProxy: true })
  await using queueRun = new QueueRun(options, run)
  return await queueRun.run()
}

class QueueRun implements AsyncDisposable {
  readonly #options: QueueRunOptions
  readonly #run: FaultRun
  readonly #history: QueueHistory
  readonly #queue: Queue<PlannedJob>
  readonly #groups: GroupCaller
  readonly #workers: readonly GroupMember[]
  #coordinator: ChaosBroker
  #nextProbeJob = FIRST_PROBE_JOB

  constructor(options: QueueRunOptions, run: FaultRun) {
    const { client } = run.cluster
    this.#options = options
    this.#run = run
    this.#history = openQueueHistory(run.historyPath('run'))
    this.#queue = createQueue<PlannedJob>(client, QUEUE, { partitionCount: options.partitionCount })
    this.#groups = new GroupCaller(client)
    this.#workers = Array.from({ length: options.workerCount }, (_, index) => this.#createWorker(index))
    this.#coordinator = run.cluster.brokers[0]!
  }

  async run(): Promise<QueueReport> {
    const run = this.#run
    const { rate, lockMs, faults } = this.#options
    // Creates the queue with its partitions.
    await this.#queue.putMany([])
    await run.waitForClusterRecovery('the start')
    await Promise.all(this.#workers.map((worker) => worker.start()))
    const producers = await Promise.all(
      Array.from({ length: PRODUCER_COUNT }, (_, producerIndex) => {
        const job = {
          kind: 'put-jobs',
          queue: QUEUE,
          rate: rate / PRODUCER_COUNT,
          first: producerIndex,
          step: PRODUCER_COUNT,
        } as const
        return run.startClient(`putter-${producerIndex + 1}`, job)
      }),
    )
    await this.#recoverAndProbe('the start')
    const kinds = queueFaults(lockMs)
    const names = faults ?? Object.keys(kinds)
    checkFaultNames(names, Object.keys(kinds), (name) => name in kinds)
    await run.injectFaults<GroupFaultContext>({
      names,
      kinds,
      contextOf: (context) => ({ ...context, members: this.#workers, coordinator: () => this.#coordinator }),
      waitForRecovery: (precedingEvent) => this.#recoverAndProbe(precedingEvent),
      history: this.#history,
    })
    await run.cluster.heal()
    for (const worker of this.#workers) {
      worker.resume()
      await worker.start()
    }
    await this.#recoverAndProbe('the last fault')
    for (const producer of producers) await run.runAndRecordFailure(`stopping ${producer.name}`, () => producer.stop())
    await this.#waitFor('the last job', DRAIN_STUCK_MS, (stats) => {
      return stats.ready + stats.taken + stats.delayed + stats.scheduled === 0
    })
    await run.runAndRecordFailure('reading the dead letters', () => this.#recordDeadLetters())
    for (const worker of this.#workers) await run.runAndRecordFailure(`closing ${worker.name}`, () => worker.stop())
    await this.#queue.close()
    await run.stopCluster()
    this.#history.close()
    const verdict = await this.#check()
    return { ...run.report(verdict.valid), verdict }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#workers.map((worker) => worker.kill().catch(() => {})))
  }

  #createWorker(index: number): GroupMember {
    const name = `worker-${index + 1}`
    const { directory, lockMs } = this.#options
    const { bootstrap } = this.#run.cluster
    return new GroupMember({
      directory,
      history: this.#history,
      job: { kind: 'queue-worker', bootstrap, name, queue: QUEUE, lockMs, usesManualTake: index % 2 === 1 },
      onUnexpectedExit: (message) => this.#run.problems.push(message),
    })
  }

  /** Waits for full recovery from a fault, then puts probe jobs that must be delivered promptly. */
  async #recoverAndProbe(precedingEvent: string): Promise<void> {
    const run = this.#run
    await run.waitForClusterRecovery(precedingEvent)
    // Jobs that producers buffered during the fault may arrive in a burst after the cluster has recovered.
    let idlePolls = 0
    const isIdle = ({ ready, waitingWorkers }: Counts): boolean => {
      idlePolls = ready <= this.#options.rate / 2 && waitingWorkers > 0 ? idlePolls + 1 : 0
      return idlePolls >= IDLE_POLLS_MIN
    }
    if (!(await this.#waitFor(precedingEvent, STUCK_MS, isIdle))) return
    await run.runAndRecordFailure(`finding the coordinator after ${precedingEvent}`, async () => {
      const address = formatAddress(await this.#groups.findCoordinator(QUEUE, {}))
      this.#coordinator = run.cluster.brokers.find(({ options }) => options.address === address)!
    })
    this.#history.append({ kind: 'calm' })
    await run.runAndRecordFailure(`jobs after ${precedingEvent}`, async () => {
      for (let count = 0; count < PROBE_COUNT; count++) {
        const job = this.#nextProbeJob++
        this.#history.append({ kind: 'put', job, delayMs: 0 })
        await this.#queue.put({ job })
        this.#history.append({ kind: 'stored', job })
        await sleep(PROBE_PAUSE_MS)
      }
    })
    await sleep(this.#options.waitMsMax)
  }

  /**
   * Polls the queue's counts until `isReached` is true.
   * @returns false, and records a problem, if the queue makes no progress for `stuckMs`.
   */
  async #waitFor(precedingEvent: string, stuckMs: number, isReached: (stats: Counts) => boolean): Promise<boolean> {
    const startedMs = performance.now()
    let progress = { doneCount: 0, atMs: startedMs }
    let lastStatus = 'the queue does not respond'
    while (performance.now() - progress.atMs < stuckMs) {
      try {
        const state = await this.#run.cluster.client.call(QueuesService.describeQueue, {
          queue: QUEUE,
          group: QUEUE,
        })
        const doneCount = state.partitions.reduce((sum, { firstOpenOffset }) => sum + (firstOpenOffset ?? 0), 0)
        if (isReached(state)) {
          const tookMs = performance.now() - startedMs
          if (tookMs > 1000)
            this.#run.log(`  ${precedingEvent}: done after ${Math.round(tookMs)} ms; before: ${lastStatus}`)
          return true
        }
        lastStatus = JSON.stringify(state)
        if (doneCount > progress.doneCount) progress = { doneCount, atMs: performance.now() }
      } catch (error) {
        lastStatus = String(error)
      }
      await sleep(POLL_INTERVAL_MS)
    }
    this.#run.problems.push(`the queue made no progress for ${stuckMs} ms after ${precedingEvent}: ${lastStatus}`)
    return false
  }

  async #recordDeadLetters(): Promise<void> {
    const { name } = this.#queue
    const deadLetterQueue = createQueue<PlannedJob>(this.#run.cluster.client, `${name}.dead`)
    for (;;) {
      const jobs = await deadLetterQueue.take({ count: DEAD_LETTER_BATCH_SIZE, waitMs: 1000 })
      if (jobs.length === 0) break
      for (const { value, headers } of jobs) {
        const attempts = headers.find(({ key }) => key === 'stratalog.dead-letter.attempts')
        this.#history.append({ kind: 'dead', job: value.job, attempt: Number(attempts?.value) })
      }
    }
    await deadLetterQueue.close()
  }

  async #check(): Promise<QueueVerdict> {
    const { directory, waitMsMax } = this.#options
    const checker = new QueueChecker({ attemptsMax: ATTEMPTS_MAX, waitMsMax })
    const histories = join(directory, 'history')
    for (const file of await readdir(histories)) {
      const source = basename(file, '.ndjson')
      for await (const event of readQueueHistory(join(histories, file))) checker.add(source, event)
    }
    return checker.finish()
  }
}
