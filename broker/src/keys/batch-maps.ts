/**
 * Lets a lookup read a few KiB of a large batch instead of all of it.
 *
 * The first lookup in a batch divides its records into blocks, and notes the position and checksum of each. Blocks of an
 * uncompressed batch are read from its segment. A compressed batch is copied to a scratch file, decompressed.
 * All maps and copies are dropped periodically, so that they outlive erased records only briefly.
 */
import { type BatchHeader, crc32c, type LogRecord, RecordReader } from '@stratalog/proto/records'
import { lowerBound } from '../log/lower-bound.ts'
import type { KeyPath } from '../partition/key-path.ts'
import type { Partition } from '../partition/partition.ts'
import type { Clock } from '../runtime/clock.ts'
import type { KeyIndexStorage, ScratchFile } from '../storage/key-index-storage.ts'
import { useBatch, visitFrom } from './record-reads.ts'

const MAPPED_BYTES_MIN = 32 * 1024
const BLOCK_BYTES = 8 * 1024
const SCRATCH_BYTES_MAX = 1024 ** 3
const LIFETIME_MS = 10 * 60_000
/** The approximate memory of a map without its blocks. */
const MAP_OVERHEAD_BYTES = 600
/** The numbers that describe a block. Its start is the end of the previous block. */
const BLOCK = { lastOffsetDelta: 0, end: 1, recordCount: 2, crc: 3, length: 4 } as const

export interface BatchMapsOptions {
  readonly storage: KeyIndexStorage
  readonly clock: Clock
  readonly hasDiskSpace: () => boolean
}

/** The replica that is read. Maps are void once its `rows` have been replaced, or its log has been compacted. */
export interface MappedLog {
  readonly partition: Partition
  readonly path: KeyPath
  readonly rows: object | null
}

interface BatchMap {
  readonly header: BatchHeader
  /** Null if the records are in the segment. */
  readonly scratch: ScratchFile | null
  /** The file position of the first record. */
  readonly position: number
  readonly blocks: Uint32Array
}

interface LogMaps {
  readonly compactionCount: number
  /** In offset order. */
  readonly maps: BatchMap[]
}

/** What is dropped together. */
class Generation {
  readonly byRows = new WeakMap<object, LogMaps>()
  scratch: Promise<ScratchFile | null> | null = null
  scratchBytes = 0
  memoryBytes = 0
  cancelExpiry: (() => void) | null = null
}

export class BatchMaps {
  readonly #options: BatchMapsOptions
  readonly #memoryBytesMax: number
  #generation = new Generation()

  constructor(options: BatchMapsOptions, memoryBytesMax: number) {
    this.#options = options
    this.#memoryBytesMax = memoryBytesMax
  }

  /** Like `visitBatch`, but may stop at the end of a block, which it then returns. */
  async visit(log: MappedLog, offset: number, visit: (record: LogRecord) => boolean): Promise<number> {
    const generation = this.#generation
    const { rows, path } = log
    const { compactionCount } = path
    if (rows !== null && generation.byRows.get(rows)?.compactionCount !== compactionCount)
      generation.byRows.set(rows, { compactionCount, maps: [] })
    const maps = rows === null ? [] : generation.byRows.get(rows)!.maps
    const map = maps[indexOf(maps, offset)]
    if (map !== undefined && map.header.baseOffset <= offset) {
      const records = await readBlock(path, map, offset)
      if (records !== null && path.compactionCount === compactionCount) {
        visitFrom(records, offset, visit)
        return records.header.lastOffset + 1
      }
      if (maps.includes(map)) maps.splice(maps.indexOf(map), 1)
    }
    return await useBatch(log.partition, offset, async (records) => {
      visitFrom(records.copy(), offset, visit)
      const added = rows === null ? null : await this.#map(generation, path, records)
      if (added === null) return
      const index = indexOf(maps, added.header.baseOffset)
      if (maps[index]?.header.lastOffset !== added.header.lastOffset) maps.splice(index, 0, added)
    })
  }

  clear(): void {
    const { scratch, cancelExpiry } = this.#generation
    this.#generation = new Generation()
    cancelExpiry?.()
    void scratch?.then((file) => file?.close()).catch(() => undefined)
  }

  /** Returns null if the batch is small, is not on the disk, or finds no room. */
  async #map(generation: Generation, path: KeyPath, records: RecordReader): Promise<BatchMap | null> {
    const { clock, storage, hasDiskSpace } = this.#options
    const { header, section } = records
    const isCompressed = header.codec !== 'none'
    const bytes = isCompressed ? section.length : header.sizeBytes
    if (bytes < MAPPED_BYTES_MIN || header.recordCount < 2) return null
    if (generation.scratch !== null && !hasDiskSpace()) this.clear()
    if (generation !== this.#generation || generation.memoryBytes >= this.#memoryBytesMax) return null
    if (isCompressed && (generation.scratchBytes + bytes > SCRATCH_BYTES_MAX || !hasDiskSpace())) return null
    generation.cancelExpiry ??= clock.schedule(LIFETIME_MS, () => this.clear())
    try {
      let scratch: ScratchFile | null = null
      let position: number | null = generation.scratchBytes
      if (isCompressed) {
        generation.scratchBytes += bytes
        generation.scratch ??= storage.openScratch()
        scratch = await generation.scratch
        if (scratch === null) return null
        await scratch.write([section], position)
      } else position = await path.files.recordsPositionOf(header)
      if (position === null) return null
      const blocks = blocksOf(records)
      generation.memoryBytes += MAP_OVERHEAD_BYTES + blocks.byteLength
      return { header, scratch, position, blocks }
    } catch {
      // The lookup has its record. Later ones read the whole batch.
      return null
    }
  }
}

/** The index of the first batch that ends after `offset`. */
function indexOf(maps: readonly BatchMap[], offset: number): number {
  return lowerBound(0, maps.length, (index) => maps[index]!.header.lastOffset < offset)
}

function blocksOf(records: RecordReader): Uint32Array {
  const { header, section, position: first } = records
  const blocks: number[] = []
  let start = first
  let count = 0
  for (let remaining = header.recordCount - 1; remaining >= 0; remaining--) {
    const { offset } = records.next()!
    const end = records.position
    count++
    if (remaining > 0 && end - start < BLOCK_BYTES) continue
    const lastOffset = remaining > 0 ? offset : header.lastOffset
    blocks.push(lastOffset - header.baseOffset, end - first, count, crc32c(section, start, end))
    start = end
    count = 0
  }
  return Uint32Array.from(blocks)
}

/** Returns null if the block cannot be read or has changed. A read of the whole batch then finds the cause. */
async function readBlock(path: KeyPath, map: BatchMap, offset: number): Promise<RecordReader | null> {
  const { header, scratch, position, blocks } = map
  const isBefore = (index: number): boolean =>
    header.baseOffset + blocks[index * BLOCK.length + BLOCK.lastOffsetDelta]! < offset
  const at = BLOCK.length * lowerBound(0, blocks.length / BLOCK.length, isBefore)
  const start = blocks[at - BLOCK.length + BLOCK.end] ?? 0
  const bytes = Buffer.allocUnsafe(blocks[at + BLOCK.end]! - start)
  try {
    if (scratch === null) await path.files.readAt(offset, position + start, bytes)
    else await (scratch.readSmall?.(bytes, position + start) ?? scratch.read(bytes, position + start))
  } catch {
    return null
  }
  if (crc32c(bytes) !== blocks[at + BLOCK.crc]) return null
  const lastOffset = header.baseOffset + blocks[at + BLOCK.lastOffsetDelta]!
  const blockHeader = { ...header, lastOffset, recordCount: blocks[at + BLOCK.recordCount]! } as BatchHeader
  return new RecordReader(blockHeader, bytes, 0, bytes.length)
}
