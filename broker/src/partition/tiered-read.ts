/** The loop that finds an offset in the bucket or on disk, while retention moves the boundary between them. */
import { type Offset, type StratalogError, toOffset } from '@stratalog/proto'
import { LogOffsetOutOfRangeError } from '../log/log-errors.ts'
import type { ColdReadOptions } from './cold-path.ts'
import { publicError } from './partition-errors.ts'
import type { PartitionRead } from './partition-read.ts'
import type { ReplicaParts } from './partition-types.ts'

/** The parts of a read that differ between protocols. */
export interface TieredReader<Read> {
  /** The greatest position that the reader may have. */
  endOffset(): number
  outOfRange(): StratalogError
  /** Converts batches of the bucket. Returns null to continue after them. */
  fromBucket(read: PartitionRead, from: number): Read | null
  /** Fails as `PartitionLog.read` does. */
  fromDisk(from: Offset): Promise<Read>
}

/** Errors: OFFSET_OUT_OF_RANGE, PARTITION_DAMAGED, STORAGE_ERROR, and the replica's terminal error. */
export async function readTiered<Read>(
  parts: ReplicaParts,
  offset: number,
  maxBytes: number,
  options: ColdReadOptions,
  reader: TieredReader<Read>,
): Promise<Read> {
  const { log, errors, context } = parts
  const { clock } = context.ticks
  for (let from = offset; ;) {
    if (from > reader.endOffset()) throw reader.outOfRange()
    // Retention may move the log start during any read, and past offsets without a record, which the reader may skip.
    from = log.resumeOffset(from)
    if (from < log.readableFrom) throw reader.outOfRange()
    const { cold } = parts
    if (cold?.has(from)) {
      const batches = await cold.read(from, maxBytes, options)
      if (batches === null) continue
      const read = reader.fromBucket(batches, from)
      if (read !== null) return read
      from = batches.nextOffset
      continue
    }
    const startMs = clock.monotonicMs()
    try {
      const read = await reader.fromDisk(toOffset(from))
      context.traffic.readLatency.observe((clock.monotonicMs() - startMs) / 1000)
      return read
    } catch (error) {
      const isRemoved = error instanceof LogOffsetOutOfRangeError
      // Retention may have removed the segment during the read.
      if (isRemoved && (parts.cold?.has(from) || log.resumeOffset(from) > from)) continue
      throw errors.terminalErrorForClients() ?? (isRemoved ? reader.outOfRange() : publicError(error, parts))
    }
  }
}
