/**
 * Writes one record to every partition, in two passes. The first pass connects and finds the leaders. The second starts
 * when a file appears at `job.orderPath`, and begins with the partitions listed in that file. A failed write is retried
 * until it is acknowledged.
 */
import { existsSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client, ClientTarget } from '../clients/client.ts'
import type { LoadJob, SweepTimes } from './job.ts'
import { nowNs } from './pacer.ts'
import { makePayloadPool } from './payload.ts'
import { sendWithRetries } from './probe-load.ts'

const POLL_MS = 5
const NS_PER_SECOND = 1e9

/** Throws when a record is not acknowledged within three minutes. */
export async function sweepLoad(job: LoadJob, client: Client, target: ClientTarget): Promise<SweepTimes> {
  const { partitionCount, firstRecord = 0, readyPath, orderPath } = job
  if (readyPath === undefined || orderPath === undefined) throw new RangeError('a sweep needs readyPath and orderPath')
  const pool = await makePayloadPool(job.valueBytes)
  await using writer = await client.openWriter(target)
  /** Writes one record to each of the partitions, and returns the time of the last acknowledgement in ns. */
  const write = async (partitions: readonly number[], firstRecordIndex: number): Promise<number> => {
    const recordOf = (partition: number) => ({
      partition,
      key: null,
      value: Buffer.from(pool.value(firstRecordIndex + partition)),
    })
    await Promise.all(partitions.map((partition) => sendWithRetries(writer, recordOf(partition))))
    return nowNs()
  }
  const all = Array.from({ length: partitionCount }, (_, partition) => partition)
  const startNs = nowNs()
  const firstPassSeconds = ((await write(all, firstRecord)) - startNs) / NS_PER_SECOND
  await writeFile(readyPath, '')
  while (!existsSync(orderPath)) await sleep(POLL_MS)
  const listedPartitions = new Set(JSON.parse(await readFile(orderPath, 'utf8')) as readonly number[])
  const listedAckedAtNs = await write([...listedPartitions], firstRecord + partitionCount)
  const others = all.filter((partition) => !listedPartitions.has(partition))
  return { firstPassSeconds, listedAckedAtNs, allAckedAtNs: await write(others, firstRecord + partitionCount) }
}
