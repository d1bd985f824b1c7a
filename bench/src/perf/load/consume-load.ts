/** Workloads that read a topic from its beginning, to measure throughput or latency, or to audit it after crashes. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client, ClientTarget, Reader, ValueHandler } from '../clients/client.ts'
import { ArrivalCounter, type Audit } from './arrival-counter.ts'
import type { LoadJob } from './job.ts'
import { LatencyHistogram, type LatencySummary } from './latency-histogram.ts'
import type { Meter } from './meter.ts'
import { nowNs } from './pacer.ts'
import { dueTimeOf, sequenceOf } from './payload.ts'
import { SequenceCheck } from './sequence-check.ts'

/** If records are missing and none arrives for this long, they count as lost. */
const STALL_MS = 60_000

/**
 * Reads the whole topic, after `job.uncountedReadings` warm-up passes. Throws if a record is missing, repeated, out of
 * order or has the wrong size.
 */
export async function consumeLoad(job: LoadJob, client: Client, target: ClientTarget, meter: Meter): Promise<void> {
  for (let remainingWarmUps = job.uncountedReadings ?? 0; remainingWarmUps >= 0; remainingWarmUps--) {
    const check = new SequenceCheck(job)
    await using reader = await client.openReader(target)
    meter.start()
    await read(reader, check, (partition, value) => {
      check.checkRecord(partition, value)
      return !check.isComplete
    })
    check.assertComplete()
  }
}

/** Like {@link consumeLoad}, but measures each record's latency from the scheduled send time stored in its value. */
export async function timedConsumeLoad(
  job: LoadJob,
  client: Client,
  target: ClientTarget,
  meter: Meter,
): Promise<Record<string, LatencySummary>> {
  const endToEnd = new LatencyHistogram()
  let isMeasuring = false
  const readTimed = async (readerTarget: ClientTarget): Promise<void> => {
    const check = new SequenceCheck(job)
    await using reader = await client.openReader(readerTarget)
    await read(reader, check, (partition, value) => {
      if (check.checkRecord(partition, value) >= (job.warmUpCount ?? 0)) {
        endToEnd.record(nowNs() - dueTimeOf(value))
        if (!isMeasuring) meter.start()
        isMeasuring = true
      }
      return !check.isComplete
    })
    check.assertComplete()
  }
  const groups = Array.from({ length: job.groupCount ?? 0 }, (_, index) => `${job.topic}-${index}`)
  await Promise.all(groups.length === 0 ? [readTimed(target)] : groups.map((group) => readTimed({ ...target, group })))
  return { endToEnd: endToEnd.summary() }
}

/**
 * Counts the lost and repeated records of a topic that was written while servers failed. The writer must finish with
 * one record per partition. Reading ends when all those final records have arrived, or after a minute without a record.
 */
export async function auditLoad(job: LoadJob, client: Client, target: ClientTarget): Promise<Audit> {
  const arrivals = new ArrivalCounter(job.recordCount)
  const firstFinalSequence = job.recordCount - job.partitionCount
  const completePartitions = new Set<number>()
  await using reader = await client.openReader(target)
  await read(reader, arrivals, (partition, value) => {
    const sequence = sequenceOf(value)
    arrivals.recordArrival(sequence)
    if (sequence >= firstFinalSequence) completePartitions.add(partition)
    return completePartitions.size < job.partitionCount
  })
  return arrivals.audit()
}

/** Reads until `take` returns false, or until `progress.count` has not grown for a minute. */
async function read(reader: Reader, progress: { readonly count: number }, take: ValueHandler): Promise<void> {
  const readFinished = new AbortController()
  const waitForStall = async (): Promise<void> => {
    for (let count = -1; count !== progress.count && !readFinished.signal.aborted;) {
      count = progress.count
      await sleep(STALL_MS, undefined, { signal: readFinished.signal }).catch(() => {})
    }
  }
  try {
    await Promise.race([reader.read(take), waitForStall()])
  } finally {
    readFinished.abort()
  }
}
