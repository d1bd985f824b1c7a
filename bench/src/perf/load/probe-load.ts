/**
 * Writes records at a fixed rate while servers fail, and measures for how long no write was acknowledged.
 *
 * First, one record is written to each partition, so that the client connects and finds the leaders. A failed write is
 * retried until it is acknowledged, as an application would do. The duplicates that these retries cause are counted
 * later, by `auditLoad`.
 */
import { writeFile } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client, ClientTarget, Writer } from '../clients/client.ts'
import type { LoadJob } from './job.ts'
import { type Outage, OutageWatch } from './outage-watch.ts'
import { nowNs, pace } from './pacer.ts'
import { makePayloadPool } from './payload.ts'
import { Schedule } from './schedule.ts'

const RETRY_INTERVAL_MS = 10
/** A system that takes longer to recover counts as broken. */
const DEADLINE_MS = 180_000
const START_DELAY_NS = 100e6

/** Runs the load and returns the measured outage. Throws if a record is not acknowledged within three minutes. */
export async function probeLoad(job: LoadJob, client: Client, target: ClientTarget): Promise<Outage> {
  const { partitionCount, recordCount, firstRecord = 0 } = job
  const schedule = new Schedule(job.ratePerSecond ?? 1)
  const pool = await makePayloadPool(job.valueBytes)
  const watch = new OutageWatch(partitionCount)
  const writes: Promise<void>[] = []
  await using writer = await client.openWriter(target)
  const write = (): void => {
    const sequence = firstRecord + writes.length
    const partition = sequence % partitionCount
    const record = { partition, key: null, value: Buffer.from(pool.value(sequence)) }
    const writing = sendWithRetries(writer, record).then(() => watch.recordAck(partition, nowNs()))
    writing.catch(() => {})
    writes.push(writing)
  }
  while (writes.length < partitionCount) write()
  await Promise.all(writes)
  if (job.readyPath !== undefined) await writeFile(job.readyPath, '')
  const startNs = nowNs() + START_DELAY_NS
  const dueNs = (index: number): number => startNs + schedule.dueNs(index - partitionCount)
  const tickCount = Math.ceil((dueNs(recordCount - 1) - startNs) / schedule.groupIntervalNs) + 1
  await pace({ startNs, intervalNs: schedule.groupIntervalNs, count: tickCount }, () => {
    while (writes.length < recordCount && dueNs(writes.length) <= nowNs()) write()
  })
  await Promise.all(writes)
  return watch.outage()
}

/** Sends a record, and retries until it is acknowledged. Throws the last error after three minutes. */
async function sendWithRetries(writer: Writer, record: Parameters<Writer['send']>[0]): Promise<void> {
  const deadlineMs = performance.now() + DEADLINE_MS
  for (;;) {
    try {
      await writer.send(record)
      return
    } catch (error) {
      if (performance.now() > deadlineMs) throw error
      await sleep(RETRY_INTERVAL_MS)
    }
  }
}
