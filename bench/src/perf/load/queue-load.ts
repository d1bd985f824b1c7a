/** Work queue loads: putting jobs, taking and acknowledging them one by one, and delivering them to a no-op handler. */
import { loadWorkQueue } from '../work-queues/known-queues.ts'
import type { LoadJob, LoadResult } from './job.ts'
import type { Meter } from './meter.ts'
import { makePayloadPool, sequenceOf } from './payload.ts'

/** The warm-up ends after this fraction of the jobs, even if its time has not passed. */
const WARM_UP_FRACTION = 1 / 3

/** Runs for `recordCount` jobs or `secondsMax` after the warm-up. Throws if a job is delivered twice. */
export async function queueLoad(job: LoadJob, meter: Meter): Promise<Partial<LoadResult>> {
  const { kind, address, topic, recordCount, firstRecord = 0, workQueue, secondsMax = Number.POSITIVE_INFINITY } = job
  if (!workQueue?.name) throw new RangeError('the client has no work queues')
  const { name, lanes, warmUpSeconds } = workQueue
  const open = await loadWorkQueue(name)
  await using queue = await open({ address, queue: topic, lanes })
  const pool = await makePayloadPool(job.valueBytes)
  const seen = new Set<number>()
  let begunCount = 0
  let endedCount = 0
  let warmUpCount = 0
  const put = (): Promise<void> => queue.put(Buffer.from(pool.value(firstRecord + begunCount++)))
  const take = (value: Buffer): void => {
    const sequence = sequenceOf(value)
    if (seen.has(sequence)) throw new Error(`job ${sequence} came twice`)
    seen.add(sequence)
  }
  // The first job connects the client, and has servers prepare what the queue needs.
  if (kind === 'queue-put') await put()
  else take(await queue.takeOne())
  meter.start()
  const warmUpEndMs = performance.now() + warmUpSeconds * 1000
  let endMs = warmUpEndMs + secondsMax * 1000
  const mayBegin = (): boolean => begunCount < recordCount && performance.now() < endMs
  const ended = (): void => {
    endedCount++
    if (warmUpCount > 0) return
    const nowMs = performance.now()
    if (nowMs < warmUpEndMs && endedCount < recordCount * WARM_UP_FRACTION) return
    warmUpCount = endedCount
    endMs = nowMs + secondsMax * 1000
    meter.start()
  }
  const runWorker = async (): Promise<void> => {
    while (mayBegin()) {
      if (kind === 'queue-put') await put()
      else {
        begunCount++
        take(await queue.takeOne())
      }
      ended()
    }
  }
  if (kind === 'queue-work') {
    await queue.work(Math.min(lanes, recordCount), (value) => {
      take(value)
      begunCount++
      ended()
      return mayBegin()
    })
  } else await Promise.all(Array.from({ length: lanes }, runWorker))
  const records = endedCount - warmUpCount
  return { ...meter.read(), records, writtenCount: begunCount, valueBytes: records * job.valueBytes }
}
