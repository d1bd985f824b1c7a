/**
 * Generates benchmark load on a work queue. `queue-put` enqueues jobs, `queue-take` takes and acknowledges them one by
 * one, and `queue-work` delivers them to a no-op handler.
 */
import { loadWorkQueue } from '../work-queues/known-queues.ts'
import type { LoadJob, LoadResult } from './job.ts'
import type { Meter } from './meter.ts'
import { makePayloadPool, sequenceOf } from './payload.ts'

/** The warm-up ends after this fraction of the jobs, even if its time has not passed. */
const WARM_UP_FRACTION = 1 / 3

/**
 * Runs the load until `recordCount` jobs have been started, or until `secondsMax` have passed since the warm-up. Throws
 * if a job is delivered twice.
 */
export async function queueLoad(load: LoadJob, meter: Meter): Promise<Partial<LoadResult>> {
  const { kind, address, topic, recordCount, firstRecord = 0, workQueue, secondsMax = Number.POSITIVE_INFINITY } = load
  if (!workQueue?.name) throw new RangeError('the client has no work queues')
  // `lanes` is the number of concurrent calls, or of concurrently processed jobs.
  const { name, lanes, warmUpSeconds } = workQueue
  const open = await loadWorkQueue(name)
  await using queue = await open({ address, queue: topic, concurrency: lanes })
  const pool = await makePayloadPool(load.valueBytes)
  const seen = new Set<number>()
  let startedCount = 0
  let finishedCount = 0
  let warmUpCount = 0
  const put = (): Promise<void> => queue.put(Buffer.from(pool.value(firstRecord + startedCount++)))
  const checkNotDuplicate = (value: Buffer): void => {
    const sequence = sequenceOf(value)
    if (seen.has(sequence)) throw new Error(`job ${sequence} was delivered twice`)
    seen.add(sequence)
  }
  // The first job is not measured, because it makes the client connect and the servers set up the queue.
  if (kind === 'queue-put') await put()
  else checkNotDuplicate(await queue.takeOne())
  meter.start()
  const warmUpEndMs = performance.now() + warmUpSeconds * 1000
  let endMs = warmUpEndMs + secondsMax * 1000
  const canStartJob = (): boolean => startedCount < recordCount && performance.now() < endMs
  const onJobFinished = (): void => {
    finishedCount++
    if (warmUpCount > 0) return
    const nowMs = performance.now()
    if (nowMs < warmUpEndMs && finishedCount < recordCount * WARM_UP_FRACTION) return
    warmUpCount = finishedCount
    endMs = nowMs + secondsMax * 1000
    meter.start()
  }
  const runWorker = async (): Promise<void> => {
    while (canStartJob()) {
      if (kind === 'queue-put') await put()
      else {
        startedCount++
        checkNotDuplicate(await queue.takeOne())
      }
      onJobFinished()
    }
  }
  if (kind === 'queue-work') {
    await queue.work(Math.min(lanes, recordCount), (value) => {
      checkNotDuplicate(value)
      startedCount++
      onJobFinished()
      return canStartJob()
    })
  } else await Promise.all(Array.from({ length: lanes }, runWorker))
  const records = finishedCount - warmUpCount
  return { ...meter.read(), records, writtenCount: startedCount, valueBytes: records * load.valueBytes }
}
