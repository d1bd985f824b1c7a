/**
 * A worker of a queue run. Uses the real library, with handlers or manual takes, and records every event in the
 * history.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { createQueue, type Job, type Queue } from '@stratalog/consumer'
import { isStratalogError } from '@stratalog/proto'
import type { QueueWorkerJob, RunningClient } from '../workload/job.ts'
import { type JobEnd, openQueueHistory, type QueueHistory, type SeenDelivery } from './job-event.ts'
import { type PlannedJob, workOn } from './job-plan.ts'

const CONCURRENCY = 8
const RETRY_MS = 200
/** Probability that a manual take is abandoned early. */
const ABANDON_CHANCE = 0.1
const ABANDON_MS_MAX = 400
const TAKE_TIMEOUT_MS = 30_000

export function workOnJobs(job: QueueWorkerJob): RunningClient {
  const { bootstrap, historyPath, name, queue: queueName, lockMs, isByHand } = job
  const history = openQueueHistory(historyPath)
  const options = { bootstrap, clientId: name, requestTimeoutMs: 15_000 }
  const queue = createQueue<PlannedJob>(options, queueName, { lockMs })
  const stopping = new AbortController()
  const worker = new Worker(queue, history, stopping.signal)
  const running = isByHand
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

  /** Reports the outcome of every second job itself, and leaves the others to `run`. */
  async handle(job: Job<PlannedJob>): Promise<void> {
    const seen = this.#begin(job)
    const { how, tookMs } = workOn(seen.job, job.attempt)
    await sleep(tookMs)
    if (how === 'throw') {
      this.#history.append({ kind: 'ending', how: 'retry', ...seen })
      throw new Error('as planned')
    }
    if (how === 'fail' || seen.job % 2 === 0) await this.#end(job, seen, how)
    else this.#history.append({ kind: 'ending', how: 'done', ...seen })
  }

  async takeJobs(): Promise<void> {
    while (!this.#signal.aborted) {
      const isAbandoned = Math.random() < ABANDON_CHANCE
      const giveUp = AbortSignal.timeout(isAbandoned ? Math.ceil(Math.random() * ABANDON_MS_MAX) : TAKE_TIMEOUT_MS)
      try {
        const count = Math.random() < 0.5 ? 1 : 3
        const signal = AbortSignal.any([giveUp, this.#signal])
        const jobs = await this.#queue.take({ count, signal })
        for (const [job, seen] of jobs.map((each) => [each, this.#begin(each)] as const)) {
          const { how, tookMs } = workOn(seen.job, job.attempt)
          await sleep(tookMs)
          await this.#end(job, seen, how === 'throw' ? 'retry' : how)
        }
      } catch (error) {
        if (!isStratalogError(error)) throw error
        if (error.code === 'CANCELLED') continue
        console.error(new Date().toISOString(), error.code, error.message)
        await sleep(RETRY_MS)
      }
    }
  }

  #begin(job: Job<PlannedJob>): SeenDelivery {
    this.handledCount++
    const seen = { job: job.value.job, id: job.id, attempt: job.attempt, serial: this.handledCount }
    this.#history.append({ kind: 'begun', ...seen })
    job.signal.addEventListener('abort', () => this.#history.append({ kind: 'lost', ...seen }), { once: true })
    return seen
  }

  async #end(job: Job<PlannedJob>, seen: SeenDelivery, how: JobEnd): Promise<void> {
    this.#history.append({ kind: 'ending', how, ...seen })
    let refusal: string | null = null
    try {
      if (how === 'done') await job.done()
      else if (how === 'retry') await job.retry()
      else await job.fail('as planned')
    } catch (error) {
      if (!isStratalogError(error)) throw error
      refusal = error.code
    }
    this.#history.append({ kind: 'ended', how, refusal, ...seen })
  }
}
