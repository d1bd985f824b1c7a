/**
 * Compares the replicas of a partition below its high watermark, batch by batch. Segments may be rolled at different
 * offsets. Works on the files of stopped brokers.
 */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { verifySegment } from '@stratalog/broker'
import { iterateBatches } from '@stratalog/proto/records'

export interface ReplicaDirectory {
  readonly brokerId: number
  readonly directory: string
}

export interface ReplicaComparison {
  readonly comparedBatches: number
  readonly comparedBytes: number
  readonly problems: readonly string[]
}

/** Limits the problems reported per directory, because one corruption invalidates every later index entry. */
const PROBLEMS_SHOWN_MAX = 3

interface Batch {
  readonly baseOffset: number
  readonly nextOffset: number
  readonly bytes: Buffer
}

/**
 * Compares every replica with the first replica, over the offsets [0, highWatermark). Once a replica differs, the rest
 * of its log is not compared.
 */
export async function compareReplicas(
  replicas: readonly ReplicaDirectory[],
  highWatermark: number,
): Promise<ReplicaComparison> {
  const problems: string[] = []
  let comparedBatches = 0
  let comparedBytes = 0
  const [first, ...others] = replicas.map((replica) => ({ ...replica, batches: batchesOf(replica.directory) }))
  if (first === undefined) return { comparedBatches, comparedBytes, problems }
  const differingBrokerIds = new Set<number>()
  let offset = 0
  while (offset < highWatermark) {
    const batch = await next(first.batches)
    if (typeof batch === 'string' || batch.baseOffset !== offset) {
      problems.push(
        `${first.directory} has no batch at offset ${offset} (high watermark ${highWatermark}): ${describe(batch)}`,
      )
      break
    }
    for (const { brokerId, directory, batches } of others) {
      if (differingBrokerIds.has(brokerId)) continue
      const other = await next(batches)
      if (typeof other !== 'string' && other.bytes.equals(batch.bytes)) continue
      differingBrokerIds.add(brokerId)
      problems.push(
        `${directory} differs from ${first.directory} at offset ${offset} (high watermark ${highWatermark}): ${describe(other)}`,
      )
    }
    comparedBatches++
    comparedBytes += batch.bytes.length
    offset = batch.nextOffset
  }
  for (const { batches } of [first, ...others]) await batches.return('')
  for (const { directory } of replicas) problems.push(...(await segmentProblems(directory)))
  return { comparedBatches, comparedBytes, problems }
}

async function segmentProblems(directory: string): Promise<string[]> {
  try {
    const report = await verifySegment(directory)
    const problems = report.problems.map(({ path, position, reason }) => `${path} at byte ${position}: ${reason}`)
    const omittedCount = problems.length - PROBLEMS_SHOWN_MAX
    return omittedCount > 0
      ? [...problems.slice(0, PROBLEMS_SHOWN_MAX), `${directory}: and ${omittedCount} more`]
      : problems
  } catch (error) {
    return [`${directory} cannot be verified: ${String(error)}`]
  }
}

function describe(batch: Batch | string): string {
  if (typeof batch === 'string') return batch
  return `found a batch with offsets [${batch.baseOffset}, ${batch.nextOffset}) and ${batch.bytes.length} bytes`
}

/** Returns the next batch, or the reason why there is none. */
async function next(batches: AsyncGenerator<Batch, string>): Promise<Batch | string> {
  const { value } = await batches.next()
  return value ?? 'no more batches'
}

/**
 * Yields the batches of all segments in offset order.
 * @returns the reason why there are no more batches
 */
async function* batchesOf(directory: string): AsyncGenerator<Batch, string> {
  const names = await readdir(directory).catch(() => null)
  if (names === null) return 'the directory is missing'
  for (const name of names.filter((each) => each.endsWith('.log')).sort()) {
    const segment = await readFile(join(directory, name))
    try {
      for (const { position, header } of iterateBatches(segment)) {
        const bytes = segment.subarray(position, position + header.sizeBytes)
        yield { baseOffset: header.baseOffset, nextOffset: header.lastOffset + 1, bytes }
      }
    } catch (error) {
      return `${name}: ${String(error)}`
    }
  }
  return 'the log ends'
}
