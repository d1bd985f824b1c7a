/** Loads that read a topic from its beginning: to measure throughput or latency, or to audit it after crashes. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client, ClientTarget, Reader, TakeValue } from '../clients/client.ts'
import { ArrivalCount, type Audit } from './arrival-count.ts'
import type { LoadJob } from './job.ts'
import { LatencyHistogram, type LatencySummary } from './latency-histogram.ts'
import type { Meter } from './meter.ts'
import { nowNs } from './pacer.ts'
import { dueOf, sequenceOf } from './payload.ts'
import { SequenceCheck } from './sequence-check.ts'

/** If records are missing and none arrives for this long, they count as lost. */
const STALL_MS = 60_000

/** Throws when a record is missing, repeated, out of order or of another size. */
export async function consumeLoad(job: LoadJob, client: Client, target: ClientTarget, meter: Meter): Promise<void> {
  for (let left = job.uncountedReadings ?? 0; left >= 0; left--) {
    const check = new SequenceCheck(job)
    await using reader = await client.openReader(target)
    meter.start()
    await read(reader, check, (partition, value) => {
      check.take(partition, value)
      return !check.isComplete
    })
    check.assertComplete()
  }
}

/** Like {@link consumeLoad}, and measures the latency of each record from its due time, which its value contains. */
export async function timedConsumeLoad(
  job: LoadJob,
  client: Client,
  target: ClientTarget,
  meter: Meter,
): Promise<Record<string, LatencySummary>> {
  const check = new SequenceCheck(job)
  const endToEnd = new LatencyHistogram()
  let isMeasuring = false
  await using reader = await client.openReader(target)
  await read(reader, check, (partition, value) => {
    if (check.take(partition, value) >= (job.warmUpCount ?? 0)) {
      endToEnd.record(nowNs() - dueOf(value))
      if (!isMeasuring) meter.start()
      isMeasuring = true
    }
    return !check.isComplete
  })
  check.assertComplete()
  return { endToEnd: endToEnd.summary() }
}

/**
 * Counts the lost and repeated records of a topic that was written while servers failed. The last records written must
 * be one per partition. Reading ends when all of those have arrived, or after a minute without a record.
 */
export async function auditLoad(job: LoadJob, client: Client, target: ClientTarget): Promise<Audit> {
  const arrivals = new ArrivalCount(job.recordCount)
  const firstEndMarker = job.recordCount - job.partitionCount
  const ended = new Set<number>()
  await using reader = await client.openReader(target)
  await read(reader, arrivals, (partition, value) => {
    const sequence = sequenceOf(value)
    arrivals.take(sequence)
    if (sequence >= firstEndMarker) ended.add(partition)
    return ended.size < job.partitionCount
  })
  return arrivals.audit()
}

/** Returns when `take` has returned false, or when `taken.count` has not grown for a minute. */
async function read(reader: Reader, taken: { readonly count: number }, take: TakeValue): Promise<void> {
  const over = new AbortController()
  const stalled = async (): Promise<void> => {
    for (let count = -1; count !== taken.count && !over.signal.aborted; ) {
      count = taken.count
      await sleep(STALL_MS, undefined, { signal: over.signal }).catch(() => {})
    }
  }
  try {
    await Promise.race([reader.read(take), stalled()])
  } finally {
    over.abort()
  }
}
