/** Closed-loop loads in which each producer has one record in flight. They run for `secondsMax` after the warm-up. */
import type { Client, ClientTarget, LoadRecord } from '../clients/client.ts'
import { type ClosedLoopDurations, runClosedLoop } from './closed-loop.ts'
import type { LoadJob, LoadResult } from './job.ts'
import type { Meter } from './meter.ts'
import { partitionOf } from './numbering.ts'
import { makePayloadPool, type PayloadPool, sequenceOf } from './payload.ts'

/** Runs `producerCount` producers, which number their records from one shared counter. */
export async function singleProduceLoad(
  job: LoadJob,
  client: Client,
  target: ClientTarget,
  meter: Meter,
): Promise<Partial<LoadResult>> {
  await using stack = new AsyncDisposableStack()
  const opening = Array.from({ length: job.producerCount ?? 1 }, () => client.openWriter(target))
  const writers = (await Promise.all(opening)).map((writer) => stack.use(writer))
  const pool = await makePayloadPool(job.valueBytes, job.valueKind)
  let writtenCount = 0
  const { measured, summary } = await runClosedLoop(
    writers,
    (writer) => writer.send(recordOf(job, pool, writtenCount++)),
    durationsOf(job),
    meter,
  )
  const records = summary.count
  return { ...measured, records, valueBytes: records * job.valueBytes, writtenCount, latencies: { produce: summary } }
}

/** Sends each record once the previous one was acknowledged and consumed. Throws if another record arrives. */
export async function roundTripLoad(
  job: LoadJob,
  client: Client,
  target: ClientTarget,
  meter: Meter,
): Promise<Partial<LoadResult>> {
  await using writer = await client.openWriter(target)
  await using reader = await client.openReader(target)
  const pool = await makePayloadPool(job.valueBytes, job.valueKind)
  let writtenCount = 0
  let onArrival = (): void => {}
  const reading = reader.read((_partition, value) => {
    const sequence = sequenceOf(value)
    if (sequence !== writtenCount - 1) throw new Error(`record ${sequence} arrived instead of ${writtenCount - 1}`)
    onArrival()
    return true
  })
  const roundTrip = async (): Promise<void> => {
    const arrival = new Promise<void>((resolve) => {
      onArrival = resolve
    })
    await writer.send(recordOf(job, pool, writtenCount++))
    await arrival
  }
  const readerEnded = reading.then(() => Promise.reject(new Error('the reader has stopped')))
  const looping = runClosedLoop([writer], roundTrip, durationsOf(job), meter)
  const { measured, summary } = await Promise.race([looping, readerEnded])
  const records = summary.count
  return { ...measured, records, valueBytes: records * job.valueBytes, latencies: { endToEnd: summary } }
}

/** The value is copied, because the pool may reuse its buffer while the record is in flight. */
function recordOf(job: LoadJob, pool: PayloadPool, sequence: number): LoadRecord {
  return { partition: partitionOf(sequence, job), key: null, value: Buffer.from(pool.value(sequence)) }
}

function durationsOf({ warmUpSeconds = 0, secondsMax = 1 }: LoadJob): ClosedLoopDurations {
  return { warmUpSeconds, measuredSeconds: secondsMax }
}
