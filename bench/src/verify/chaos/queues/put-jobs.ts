/**
 * A chaos-test client that enqueues numbered jobs at a steady rate, some of them with a delay. The job numbers are
 * `first`, `first + step`, and so on; `rate` is in jobs per second.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { createQueue } from '@stratalog/consumer'
import { isStratalogError } from '@stratalog/proto'
import type { PutJobsWorkload, RunningClient } from '../workload/job.ts'
import { openQueueHistory } from './job-event.ts'
import { delayMsOf, type PlannedJob } from './job-plan.ts'

const TICK_MS = 20
/** Limit on unacknowledged puts, so that a slow cluster is not flooded. */
const IN_FLIGHT_MAX = 2000

export function putJobs({ bootstrap, historyPath, queue: name, rate, first, step }: PutJobsWorkload): RunningClient {
  const history = openQueueHistory(historyPath)
  const queue = createQueue<PlannedJob>({ bootstrap, clientId: 'queue-put', requestTimeoutMs: 15_000 }, name)
  const counts = { put: 0, unknown: 0 }
  const inFlight = new Set<Promise<void>>()
  let isStopped = false

  const put = async (job: number): Promise<void> => {
    const delayMs = delayMsOf(job)
    history.append({ kind: 'put', job, delayMs })
    try {
      await queue.put({ job }, delayMs === 0 ? {} : { delayMs, id: String(job) })
      history.append({ kind: 'stored', job })
      counts.put++
    } catch (error) {
      if (!isStratalogError(error)) throw error
      console.error(new Date().toISOString(), `job ${job}:`, error.code, error.message)
      counts.unknown++
    }
  }
  const run = async (): Promise<void> => {
    const startedMs = performance.now()
    for (let sentCount = 0; !isStopped; await sleep(TICK_MS)) {
      const dueCount = ((performance.now() - startedMs) * rate) / 1000
      for (; sentCount < dueCount && inFlight.size < IN_FLIGHT_MAX; sentCount++) {
        const putting = put(first + sentCount * step).finally(() => inFlight.delete(putting))
        inFlight.add(putting)
      }
    }
    await Promise.all(inFlight)
  }
  const ended = run()
  return {
    ended,
    stop: async () => {
      isStopped = true
      await ended
      await queue.close()
      history.close()
      return counts
    },
  }
}
