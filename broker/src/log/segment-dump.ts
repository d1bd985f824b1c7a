/**
 * Reads segment files for `stratalog segment dump`.
 *
 * Accepts a `.log`, `.index`, `.timeindex` or `.txnindex` file or a partition's directory. Read-only, so it also works
 * on a running broker: a batch that is being written appears as the incomplete end of the last file.
 */
import { basename, dirname, join } from 'node:path'
import { isStratalogError, toLeaderEpoch, toOffset } from '@stratalog/proto'
import {
  type AbortedTransaction,
  type BatchHeader,
  decodeBatch,
  type LogRecord,
  readBatchHeader,
  verifyBatchCrc,
} from '@stratalog/proto/records'
import {
  ABORTED_INDEX_ENTRY_BYTES,
  type EpochEntry,
  findCorruption,
  findHeaderFault,
  isFollowedByNextBatch,
  OFFSET_INDEX_ENTRY_BYTES,
  parseSegmentFileName,
  readAbortedIndexEntry,
  readOffsetIndexEntry,
  readTimeIndexEntry,
  type SegmentBytes,
  type SegmentFileKind,
  TIME_INDEX_ENTRY_BYTES,
} from '@stratalog/proto/segment-files'
import { type FileSystem, fileErrorCode } from '../storage/file-system.ts'
import { NodeFileSystem } from '../storage/node-file-system.ts'
import { type ScanEnd, scanChunks, segmentBytes } from './batch-scan.ts'
import {
  findLostJournal,
  listRecoveredFiles,
  openRecoveredSegment,
  type ReadableFile,
} from './journal/recovered-files.ts'
import { SyncedState } from './synced-state.ts'

export type SegmentDumpEntry = { readonly path: string } & (
  | { readonly kind: 'file'; readonly sizeBytes: number }
  | {
      readonly kind: 'batch'
      /** The batch's byte position in the file. */
      readonly position: number
      readonly header: BatchHeader
      readonly crcMatches: boolean
      /** Why the base offset or the leader epoch is invalid; null if both are valid. The CRC covers neither. */
      readonly headerFault: string | null
      /** Null unless records were requested and can be decoded. Iterate them before requesting the next entry. */
      readonly records: Iterable<LogRecord> | null
      /** Why the records cannot be decoded; null if they can be, or were not requested. */
      readonly recordsFault: string | null
    }
  | { readonly kind: 'index-entry'; readonly lastOffset: number; readonly position: number }
  | { readonly kind: 'timeindex-entry'; readonly timestamp: number; readonly lastOffset: number }
  | ({ readonly kind: 'txnindex-entry' } & AbortedTransaction)
  /** Bytes that are neither valid batches nor a torn write. */
  | { readonly kind: 'corrupt'; readonly position: number; readonly sizeBytes: number; readonly reason: string }
  /** The last entry, if batches may be missing after the listed ones. */
  | { readonly kind: 'lost-journal'; readonly reason: string }
  /** The rest of the file is not a batch. */
  | { readonly kind: 'incomplete'; readonly position: number; readonly sizeBytes: number; readonly reason: string }
)

type BatchEntry = Extract<SegmentDumpEntry, { kind: 'batch' }>

export interface SegmentDumpOptions {
  /** Default: the real file system. */
  readonly fileSystem?: FileSystem
  /** Also decodes records. Default false. */
  readonly records?: boolean
}

export interface SegmentPath {
  readonly path: string
  readonly baseOffset: number
  readonly kind: Exclude<SegmentFileKind, 'snapshot'>
}

/** The path is neither a segment file, nor an index, nor a directory with segments. */
export class NotASegmentError extends Error {
  override readonly name = 'NotASegmentError'
  readonly code = 'NOT_A_SEGMENT'
  readonly path: string

  constructor(path: string) {
    super(`${path} is neither a .log or index file named by its base offset, nor a directory with such files`)
    this.path = path
  }
}

/**
 * Returns `path` if it is a segment file, or else the directory's segment files, sorted by base offset with `.log`
 * first. Errors: NOT_A_SEGMENT, file system errors.
 */
export async function segmentPaths(
  path: string,
  fileSystem: FileSystem,
  parseName: typeof parseSegmentFileName = parseSegmentFileName,
): Promise<SegmentPath[]> {
  const parsedName = parseName(basename(path))
  if (parsedName !== null && parsedName.kind !== 'snapshot')
    return [{ path, baseOffset: parsedName.offset, kind: parsedName.kind }]
  const found: SegmentPath[] = []
  for (const name of await listDirectory(path, fileSystem)) {
    const file = parseName(name)
    if (file === null || file.kind === 'snapshot') continue
    found.push({ path: join(path, name), baseOffset: file.offset, kind: file.kind })
  }
  if (found.length === 0) throw new NotASegmentError(path)
  const order = { log: 0, index: 1, timeindex: 2, txnindex: 3 }
  return found.sort((left, right) => left.baseOffset - right.baseOffset || order[left.kind] - order[right.kind])
}

/** Also accepts the record files of backups and tiered history, whose names have a hash or a stamp after the offset. */
function parseDumpedFileName(name: string): ReturnType<typeof parseSegmentFileName> {
  return parseSegmentFileName(name.replace(/\.[0-9a-f-]+\.log$/, '.log'))
}

async function listDirectory(path: string, fileSystem: FileSystem): Promise<string[]> {
  try {
    return await listRecoveredFiles(fileSystem, path)
  } catch (error) {
    if (fileErrorCode(error) === 'ENOTDIR') throw new NotASegmentError(path)
    throw error
  }
}

export async function* dumpSegment(path: string, options: SegmentDumpOptions = {}): AsyncGenerator<SegmentDumpEntry> {
  const { fileSystem = new NodeFileSystem(), records = false } = options
  const files = await segmentPaths(path, fileSystem, parseDumpedFileName)
  const directory = dirname(files[0]!.path)
  const synced = await SyncedState.read(directory, fileSystem)
  const names = await listRecoveredFiles(fileSystem, directory)
  const lastLog = names.map(parseSegmentFileName).findLast((file) => file?.kind === 'log')
  for (const file of files) {
    if (file.kind !== 'log') {
      yield { kind: 'file', path: file.path, sizeBytes: await fileSystem.size(file.path) }
      yield* dumpIndex(file, await fileSystem.readFile(file.path))
      continue
    }
    const handle = await openRecoveredSegment(fileSystem, file.path)
    try {
      yield { kind: 'file', path: file.path, sizeBytes: await handle.size() }
      yield* new LogDump(handle, file.baseOffset, {
        records,
        synced,
        isLast: file.baseOffset === lastLog?.offset,
      }).entries()
    } finally {
      await handle.close()
    }
  }
  const lost = await findLostJournal(fileSystem, directory)
  if (lost !== null) yield { kind: 'lost-journal', ...lost }
}

interface LogDumpOptions {
  readonly records: boolean
  /** The log's stored record of how far it was synced to disk, and with which leader epochs. */
  readonly synced: SyncedState
  /** Whether this is the last segment of the log. */
  readonly isLast: boolean
}

/** Lists the batches of one `.log` file, and continues with the next valid batch after corruption. */
class LogDump {
  readonly #file: ReadableFile
  readonly #baseOffset: number
  readonly #options: LogDumpOptions
  /** The offset at which the next batch should begin. */
  #expectedOffset: number
  /** The start offset of each leader epoch found so far, ascending. */
  readonly #epochs: EpochEntry[] = []
  #isIntact = true

  constructor(file: ReadableFile, baseOffset: number, options: LogDumpOptions) {
    this.#file = file
    this.#baseOffset = baseOffset
    this.#options = options
    this.#expectedOffset = baseOffset
  }

  async *entries(): AsyncGenerator<SegmentDumpEntry> {
    const { path } = this.#file
    const { synced, isLast } = this.#options
    const bytes = segmentBytes(this.#file, await this.#file.size())
    for (let start = 0; start < bytes.sizeBytes;) {
      const { position, reason } = yield* this.#batches(start, bytes)
      if (reason === null) break
      const corruption = await findCorruption(bytes, position, this.#expectedOffset)
      const wasSynced = isLast && this.#expectedOffset < synced.endOffset
      const evidence =
        corruption?.evidence ?? (wasSynced ? `the log was synced up to offset ${synced.endOffset}` : null)
      start = corruption?.next?.position ?? bytes.sizeBytes
      const sizeBytes = start - position
      if (evidence === null) {
        yield { kind: 'incomplete', path, position, sizeBytes, reason }
        break
      }
      yield { kind: 'corrupt', path, position, sizeBytes, reason: `${reason}; ${evidence}` }
      this.#isIntact = false
      this.#expectedOffset = corruption?.next?.header.baseOffset ?? this.#expectedOffset
    }
    const reason = this.#isIntact ? synced.checkEpochDigest(this.#epochs, this.#baseOffset, this.#expectedOffset) : null
    if (reason !== null) yield { kind: 'corrupt', path, position: 0, sizeBytes: bytes.sizeBytes, reason }
  }

  /** Yields batches for as long as their lengths can be trusted. */
  async *#batches(start: number, bytes: SegmentBytes): AsyncGenerator<SegmentDumpEntry, ScanEnd> {
    const chunks = scanChunks(this.#file, start, bytes.sizeBytes)
    for (;;) {
      const { done, value } = await chunks.next()
      if (done) return value
      for (const at of value.starts) {
        const entry = await this.#describe(value.buffer, at, value.position + at)
        const { position, header } = entry
        yield entry
        // After a CRC mismatch, the batch's length is trusted only if the next batch begins where the length points.
        if (!entry.crcMatches && !(await isFollowedByNextBatch(bytes, entry))) {
          return { position, reason: 'CRC-32C does not match' }
        }
        this.#expectedOffset = header.lastOffset + 1
      }
    }
  }

  async #describe(buffer: Buffer, at: number, position: number): Promise<BatchEntry> {
    const header = readBatchHeader(buffer, at)
    const { baseOffset, leaderEpoch, sizeBytes } = header
    const crcMatches = verifyBatchCrc(buffer, at, sizeBytes)
    const epochBefore = this.#epochs.at(-1)?.epoch
    const headerFault =
      findHeaderFault(buffer, at, this.#expectedOffset, epochBefore ?? 0) ??
      this.#options.synced.checkEpoch(baseOffset, leaderEpoch)
    if (!crcMatches || headerFault !== null) this.#isIntact = false
    else if (leaderEpoch !== epochBefore) {
      this.#epochs.push({ epoch: toLeaderEpoch(leaderEpoch), startOffset: toOffset(baseOffset) })
    }
    const entry = { kind: 'batch', path: this.#file.path, position, header, crcMatches, headerFault } as const
    if (!this.#options.records) return { ...entry, records: null, recordsFault: null }
    try {
      return { ...entry, records: await decodeBatch(buffer, at), recordsFault: null }
    } catch (error) {
      if (!isStratalogError(error)) throw error
      return { ...entry, records: null, recordsFault: error.message }
    }
  }
}

const ENTRY_BYTES: Readonly<Record<SegmentPath['kind'], number>> = {
  log: 0,
  index: OFFSET_INDEX_ENTRY_BYTES,
  timeindex: TIME_INDEX_ENTRY_BYTES,
  txnindex: ABORTED_INDEX_ENTRY_BYTES,
}

function* dumpIndex(file: SegmentPath, bytes: Buffer): Generator<SegmentDumpEntry> {
  const { path, baseOffset } = file
  const entryBytes = ENTRY_BYTES[file.kind]
  const completeEntryBytes = bytes.length - (bytes.length % entryBytes)
  for (let at = 0; at < completeEntryBytes; at += entryBytes) {
    if (file.kind === 'index') yield { kind: 'index-entry', path, ...readOffsetIndexEntry(bytes, at, baseOffset) }
    else if (file.kind === 'txnindex') yield { kind: 'txnindex-entry', path, ...readAbortedIndexEntry(bytes, at) }
    else yield { kind: 'timeindex-entry', path, ...readTimeIndexEntry(bytes, at, baseOffset) }
  }
  if (completeEntryBytes < bytes.length) {
    const reason = `an entry has ${entryBytes} bytes`
    yield {
      kind: 'incomplete',
      path,
      position: completeEntryBytes,
      sizeBytes: bytes.length - completeEntryBytes,
      reason,
    }
  }
}
