/**
 * A worker for the `queues` scenario. It uses the real library, with either a handler or explicit `take` calls, and
 * records every event in the history.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { createQueue, type Job, type Queue } from '@stratalog/consumer'
import { isStratalogError } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import type { QueueWorkerWorkload, RunningClient } from '../workload/job.ts'
import { type JobOutcome, openQueueHistory, type QueueHistory, type SeenDelivery } from './job-event.ts'
import { type PlannedJob, plannedWork } from './job-plan.ts'

const CONCURRENCY = 8
const RETRY_MS = 200
/** Probability that a manual take is abandoned early. */
const ABANDON_CHANCE = 0.1
const ABANDON_MS_MAX = 400
const TAKE_TIMEOUT_MS = 30_000

export function workOnJobs(workerConfig: QueueWorkerWorkload): RunningClient {
  const { bootstrap, historyPath, name, queue: queueName, lockMs, usesManualTake } = workerConfig
  const history = openQueueHistory(historyPath)
  const options = { bootstrap, clientId: name, requestTimeoutMs: 15_000 }
  const queue = createQueue<PlannedJob>(options, queueName, { lockMs })
  const stopping = new AbortController()
  const worker = new Worker(queue, history, stopping.signal)
  const running = usesManualTake
    ? Promise.all(Array.from({ length: CONCURRENCY }, () => worker.takeJobs()))
    : queue.run({ concurrency: CONCURRENCY, signal: stopping.signal, handler: (each) => worker.handle(each) })
  const ended = running.then(() => undefined)
  return {
    ended,
    stop: async () => {
      stopping.abort()
      await ended
      await queue.close()
      history.close()
      return { handled: worker.handledCount }
    },
  }
}

class Worker {
  handledCount = 0
  readonly #queue: Queue<PlannedJob>
  readonly #history: QueueHistory
  readonly #signal: AbortSignal

  constructor(queue: Queue<PlannedJob>, history: QueueHistory, signal: AbortSignal) {
    this.#queue = queue
    this.#history = history
    this.#signal = signal
  }

  /** The handler for `queue.run`. It acknowledges every second job explicitly, and leaves the others to `run`. */
  async handle(job: Job<PlannedJob>): Promise<void> {
    const delivery = this.#recordDelivery(job)
    const { outcome, durationMs } = plannedWork(delivery.job, job.attempt)
    await sleep(durationMs)
    if (outcome === 'throw') {
      this.#history.append({ kind: 'ending', how: 'retry', ...delivery })
      throw new Error('as planned')
    }
    if (outcome === 'fail' || delivery.job % 2 === 0) await this.#reportOutcome(job, delivery, outcome)
    else this.#history.append({ kind: 'ending', how: 'done', ...delivery })
  }

  async takeJobs(): Promise<void> {
    while (!this.#signal.aborted) {
      const isAbandoned = Math.random() < ABANDON_CHANCE
      const takeTimeout = AbortSignal.timeout(isAbandoned ? Math.ceil(Math.random() * ABANDON_MS_MAX) : TAKE_TIMEOUT_MS)
      try {
        const count = Math.random() < 0.5 ? 1 : 3
        const signal = AbortSignal.any([takeTimeout, this.#signal])
        const jobs = await this.#queue.take({ count, signal })
        for (const [job, delivery] of jobs.map((each) => [each, this.#recordDelivery(each)] as const)) {
          const { outcome, durationMs } = plannedWork(delivery.job, job.attempt)
          await sleep(durationMs)
          await this.#reportOutcome(job, delivery, outcome === 'throw' ? 'retry' : outcome)
        }
      } catch (error) {
        if (!isStratalogError(error)) throw error
        if (error.code === 'CANCELLED') continue
        console.error(new Date().toISOString(), error.code, error.message)
        await sleep(RETRY_MS)
      }
    }
  }

  #recordDelivery(job: Job<PlannedJob>): SeenDelivery {
    this.handledCount++
    const delivery = { job: job.value.job, id: job.id, attempt: job.attempt, serial: this.handledCount }
    this.#history.append({ kind: 'begun', ...delivery })
    whenAborted(job.signal, () => this.#history.append({ kind: 'lost', ...delivery }))
    return delivery
  }

  async #reportOutcome(job: Job<PlannedJob>, delivery: SeenDelivery, how: JobOutcome): Promise<void> {
    this.#history.append({ kind: 'ending', how, ...delivery })
    // The error code, if reporting the outcome fails.
    let refusal: string | null = null
    try {
      if (how === 'done') await job.done()
      else if (how === 'retry') await job.retry()
      else await job.fail('as planned')
    } catch (error) {
      if (!isStratalogError(error)) throw error
      refusal = error.code
    }
    this.#history.append({ kind: 'ended', how, refusal, ...delivery })
  }
}
