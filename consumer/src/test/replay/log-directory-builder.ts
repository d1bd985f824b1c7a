/**
 * A synthetic broker data directory and a model of its content: batches of all codecs, partly or fully compacted
 * batches, control batches, and several segments with their indexes.
 */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type CommittedOffsets, encodeCommittedOffsets, encodeCommittedOffsetsLine } from '@stratalog/proto'
import {
  type CompressionName,
  compressSync,
  crc32c,
  encodeLeaderChange,
  encodeTransactionMarker,
  RecordBatchBuilder,
  stampAppendTime,
  stampBatch,
} from '@stratalog/proto/records'

const HEADER_BYTES = 61

/** A written record, as a reader is expected to see it. */
export interface ModelRecord {
  readonly offset: number
  readonly timestamp: number
  readonly key: string | null
  readonly value: string | null
}

/** A batch to be written. Its records may skip offsets, as after compaction. */
export interface BatchPlan {
  readonly records: readonly {
    /** The record's offset relative to the batch's base offset. */
    readonly delta: number
    readonly timestamp: number
    readonly value: string | null
    readonly key?: string | null
  }[]
  /** The number of offsets that the batch covers. */
  readonly offsetCount: number
  readonly codec?: CompressionName
  /** The log append time, which replaces the timestamps of all records. */
  readonly appendTime?: number
}

/** A written batch. */
export interface WrittenBatch {
  readonly baseOffset: number
  readonly endOffset: number
  readonly path: string
  readonly position: number
  readonly sizeBytes: number
  readonly control: boolean
}

interface OpenSegment {
  readonly baseOffset: number
  readonly path: string
  readonly chunks: Buffer[]
  bytes: number
  maxTimestamp: number
  readonly index: [number, number][]
  readonly timeIndex: [number, number][]
  lastIndexedPosition: number
}

/** Builds one partition's directory. Append batches, and then call `finish` to write the files. */
export class LogDirectoryBuilder implements AsyncDisposable {
  readonly dataDir: string
  readonly topic: string
  readonly partition: number
  readonly topicId: string
  readonly records: ModelRecord[] = []
  readonly batches: WrittenBatch[] = []
  endOffset: number
  leaderEpoch = 1
  #segment: OpenSegment
  readonly #segments: OpenSegment[] = []
  readonly #indexIntervalBytes: number
  readonly #startOffset: number
  readonly #ownsDirectory: boolean

  constructor(dataDir: string, options: LogDirectoryOptions, ownsDirectory: boolean) {
    const { topic = 't', partition = 0, topicId = '0123456789abcdef0123456789abcdef', startOffset = 0 } = options
    this.dataDir = dataDir
    this.topic = topic
    this.partition = partition
    this.topicId = topicId
    this.endOffset = startOffset
    this.#startOffset = startOffset
    this.#indexIntervalBytes = options.indexIntervalBytes ?? 512
    this.#ownsDirectory = ownsDirectory
    this.#segment = this.#openSegment()
  }

  /** Creates a log in `options.dataDir`, or else in a new temporary directory. */
  static async create(options: LogDirectoryOptions = {}): Promise<LogDirectoryBuilder> {
    const dataDir = options.dataDir ?? (await mkdtemp(join(tmpdir(), 'stratalog-folder-')))
    return new LogDirectoryBuilder(dataDir, options, options.dataDir === undefined)
  }

  get directory(): string {
    return join(this.dataDir, 'topics', `${this.topic}-${this.partition}`)
  }

  /** Appends a batch of `count` records. The record at offset n has value n and a timestamp of n seconds. */
  appendNumbers(count: number, codec: CompressionName = 'none'): void {
    const base = this.endOffset
    const records = Array.from({ length: count }, (_, delta) => ({
      delta,
      timestamp: (base + delta) * 1_000,
      value: String(base + delta),
    }))
    this.append({ records, offsetCount: count, codec })
  }

  append(plan: BatchPlan): void {
    const base = this.endOffset
    const { offsetCount, appendTime } = plan
    const batch = encodeBatch(plan)
    if (appendTime !== undefined) stampAppendTime(batch, 0, appendTime)
    this.#write(batch, offsetCount, false)
    for (const { delta, timestamp, value, key = null } of plan.records) {
      this.records.push({ offset: base + delta, timestamp: appendTime ?? timestamp, key, value })
    }
  }

  /** Appends a leader change: a control batch that takes one offset and has no data record. */
  appendControl(): void {
    this.leaderEpoch++
    this.#write(encodeLeaderChange({ leaderId: 1, voterIds: [1], grantingVoterIds: [], timestamp: 0 }), 1, true)
  }

  /** Appends a transaction of one record, and its marker. */
  appendTransaction(producerId: number, isCommit: boolean): void {
    const offset = this.endOffset
    const record = { timestamp: offset * 1_000, key: null, value: String(offset) }
    const builder = new RecordBatchBuilder({ codec: 'none' })
    builder.append(record)
    this.#write(builder.buildSync({ producerId, producerEpoch: 0, baseSequence: 0, transactional: true }), 1, false)
    const marker = { producerId, producerEpoch: 1, isCommit, coordinatorEpoch: 1, firstOffset: offset, timestamp: 0 }
    this.#write(encodeTransactionMarker(marker), 1, true)
    if (isCommit) this.records.push({ offset, ...record })
  }

  /** Appends arbitrary bytes to the segment, for example to simulate a torn write. */
  appendGarbage(bytes: Buffer): void {
    this.#segment.chunks.push(bytes)
    this.#segment.bytes += bytes.length
  }

  /** Rolls the segment: later batches go into a new file. */
  roll(): void {
    if (this.#segment.bytes > 0) this.#segment = this.#openSegment()
  }

  /** Writes all files, including the file of committed offsets. If `committedEnd` is null, that file is omitted. */
  async finish(
    committedEnd: number | null = this.endOffset,
    logStartOffset: number = this.#startOffset,
  ): Promise<void> {
    await mkdir(this.directory, { recursive: true })
    await writeFile(join(this.dataDir, 'meta.properties'), 'version=1\ncluster.id=test-cluster\nbroker.id=1\n')
    const id = Buffer.from(this.topicId, 'hex').toString('base64url')
    await writeFile(join(this.directory, 'partition.metadata'), `version: 0\ntopic_id: ${id}`)
    for (const segment of this.#segments) {
      await writeFile(segment.path, Buffer.concat(segment.chunks))
      await writeFile(segment.path.replace(/log$/, 'index'), encodeIndex(segment))
      await writeFile(segment.path.replace(/log$/, 'timeindex'), encodeTimeIndex(segment))
    }
    const committedOffsetsPath = join(this.dataDir, 'committed-offset-checkpoint')
    if (committedEnd === null) {
      await rm(committedOffsetsPath, { force: true })
      return
    }
    const { topic, topicId, partition } = this
    await writeFile(
      committedOffsetsPath,
      committedOffsetsFile({ topic, topicId, partition, logStartOffset, committedEnd }),
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#ownsDirectory) await rm(this.dataDir, { recursive: true, force: true })
  }

  #openSegment(): OpenSegment {
    const baseOffset = this.endOffset
    const segment: OpenSegment = {
      baseOffset,
      path: join(this.directory, `${String(baseOffset).padStart(20, '0')}.log`),
      chunks: [],
      bytes: 0,
      maxTimestamp: -1,
      index: [],
      timeIndex: [],
      lastIndexedPosition: 0,
    }
    this.#segments.push(segment)
    return segment
  }

  #write(batch: Buffer, offsetCount: number, control: boolean): void {
    const segment = this.#segment
    const baseOffset = this.endOffset
    stampBatch(batch, 0, baseOffset, this.leaderEpoch)
    const lastOffset = baseOffset + offsetCount - 1
    const position = segment.bytes
    const maxTimestamp = Number(batch.readBigInt64BE(35))
    if (position - segment.lastIndexedPosition > this.#indexIntervalBytes) {
      segment.index.push([lastOffset, position])
      if (maxTimestamp > segment.maxTimestamp) segment.timeIndex.push([maxTimestamp, lastOffset])
      segment.lastIndexedPosition = position
    }
    segment.maxTimestamp = Math.max(segment.maxTimestamp, maxTimestamp)
    segment.chunks.push(batch)
    segment.bytes += batch.length
    this.endOffset = lastOffset + 1
    const { path } = segment
    this.batches.push({ baseOffset, endOffset: this.endOffset, path, position, sizeBytes: batch.length, control })
  }
}

/** Encodes a broker's file of committed offsets, with one partition. */
export function committedOffsetsFile(offsets: CommittedOffsets): Buffer {
  return encodeCommittedOffsets([encodeCommittedOffsetsLine(offsets)])
}

/** The location and identity of the partition, and the layout of its log. */
export interface LogDirectoryOptions {
  readonly dataDir?: string
  readonly topic?: string
  readonly partition?: number
  readonly topicId?: string
  readonly startOffset?: number
  /** Bytes of log between index entries. */
  readonly indexIntervalBytes?: number
}

function encodeIndex({ index, baseOffset }: OpenSegment): Buffer {
  const bytes = Buffer.alloc(index.length * 8)
  for (const [at, [lastOffset, position]] of index.entries()) {
    bytes.writeInt32BE(lastOffset - baseOffset, at * 8)
    bytes.writeInt32BE(position, at * 8 + 4)
  }
  return bytes
}

function encodeTimeIndex({ timeIndex, baseOffset }: OpenSegment): Buffer {
  const bytes = Buffer.alloc(timeIndex.length * 12)
  for (const [at, [timestamp, lastOffset]] of timeIndex.entries()) {
    bytes.writeBigInt64BE(BigInt(timestamp), at * 12)
    bytes.writeInt32BE(lastOffset - baseOffset, at * 12 + 8)
  }
  return bytes
}

/** A batch with records at any offsets of its span, as compaction leaves it. */
export function encodeBatch({ records, offsetCount, codec = 'none' }: BatchPlan): Buffer {
  const baseTimestamp = records[0]?.timestamp ?? 0
  const plain = Buffer.concat(
    records.map(({ delta, timestamp, value, key = null }) => {
      const body = Buffer.concat([
        Buffer.from([0]),
        zigzag(timestamp - baseTimestamp),
        zigzag(delta),
        encodeField(key),
        encodeField(value),
        zigzag(0),
      ])
      return Buffer.concat([zigzag(body.length), body])
    }),
  )
  const section = records.length === 0 ? plain : compressSync(codec, plain)
  const batch = Buffer.concat([Buffer.alloc(HEADER_BYTES), section])
  batch.writeInt32BE(batch.length - 12, 8)
  batch.writeInt32BE(-1, 12)
  batch.writeInt8(2, 16)
  batch.writeInt16BE(['none', 'gzip', 'snappy', 'lz4', 'zstd'].indexOf(codec), 21)
  batch.writeInt32BE(offsetCount - 1, 23)
  batch.writeBigInt64BE(BigInt(baseTimestamp), 27)
  batch.writeBigInt64BE(BigInt(Math.max(-1, ...records.map(({ timestamp }) => timestamp))), 35)
  batch.writeBigInt64BE(-1n, 43)
  batch.writeInt16BE(-1, 51)
  batch.writeInt32BE(-1, 53)
  batch.writeInt32BE(records.length, 57)
  batch.writeUInt32BE(crc32c(batch, 21, batch.length), 17)
  return batch
}

function encodeField(text: string | null): Buffer {
  if (text === null) return zigzag(-1)
  const bytes = Buffer.from(text)
  return Buffer.concat([zigzag(bytes.length), bytes])
}

function zigzag(value: number): Buffer {
  let remaining = value < 0 ? -2n * BigInt(value) - 1n : 2n * BigInt(value)
  const bytes: number[] = []
  for (; remaining > 127n; remaining >>= 7n) bytes.push(Number(remaining & 127n) | 128)
  bytes.push(Number(remaining))
  return Buffer.from(bytes)
}
