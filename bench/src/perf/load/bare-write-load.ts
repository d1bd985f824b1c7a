/**
 * Writes the bytes of a benchmark load directly to plain files, to measure the disk as a baseline for other results.
 *
 * Groups of at most GROUP_BYTES are written with one `writev` and one `fdatasync`, one after another. There is no
 * network transfer, validation or indexing.
 *
 * Each replica is a file with its own write-and-sync loop. The loops run concurrently and independently, which gives
 * the highest rate that one machine's disk can sustain for that many replicas.
 */
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import type { LoadJob } from './job.ts'
import { makePayloadPool } from './payload.ts'

const BATCH_BYTES = 128 * 1024
/**
 * The size of one write. It is less than 1 MiB, because aligned writes of exactly 1 MiB were measured to take 6 times
 * as long (ext4, Linux 6.18).
 */
const GROUP_BYTES = 7 * BATCH_BYTES

/** Returns when every file is completely written, and synced if the job requires it. The files are not deleted. */
export async function bareWriteLoad(job: LoadJob): Promise<void> {
  const pool = await makePayloadPool(job.valueBytes, job.valueKind)
  const recordsPerBatch = Math.max(1, Math.floor(BATCH_BYTES / job.valueBytes))
  const batches = Array.from({ length: Math.max(1, Math.floor(GROUP_BYTES / BATCH_BYTES)) }, (_, batch) =>
    Buffer.concat(Array.from({ length: recordsPerBatch }, (_, i) => pool.value(batch * recordsPerBatch + i))),
  )
  const totalBytes = job.recordCount * job.valueBytes
  const replicaPaths = Array.from({ length: job.copyCount ?? 1 }, (_, copy) => join(job.directory, `bare-${copy}.log`))
  const isSynced = job.isSynced ?? true
  await Promise.all(replicaPaths.map((path) => writeReplica(path, batches, totalBytes, isSynced)))
}

async function writeReplica(
  path: string,
  batches: readonly Buffer[],
  totalBytes: number,
  isSynced: boolean,
): Promise<void> {
  await using file = await open(path, 'w')
  for (let written = 0; written < totalBytes;) {
    const group = takeGroup(batches, totalBytes - written)
    const { bytesWritten } = await file.writev(group, written)
    if (isSynced) await file.datasync()
    written += bytesWritten
  }
}

function takeGroup(batches: readonly Buffer[], limitBytes: number): Buffer[] {
  const group: Buffer[] = []
  let remainingBytes = limitBytes
  for (const batch of batches) {
    if (remainingBytes === 0) break
    group.push(batch.subarray(0, remainingBytes))
    remainingBytes -= Math.min(remainingBytes, batch.length)
  }
  return group
}
