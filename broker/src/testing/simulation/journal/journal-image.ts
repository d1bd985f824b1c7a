/**
 * The batches in a disk's journal that are sure to survive a power loss.
 *
 * It shares only the decoders of frames and checkpoints with the broker's replay. That replay writes bytes at positions
 * in segment files, whereas this model knows batches by their offsets, so that a bug in one does not hide in the other.
 */
import { dirname, join } from 'node:path'
import {
  decodeJournalFrame,
  decodeJournalHeader,
  decodeLogCheckpoint,
  JOURNAL_BLOCK_BYTES,
  JOURNAL_FRAME_HEADER_BYTES,
  type JournalHeader,
  LOG_CHECKPOINT_FILE,
  type LogCheckpoint,
} from '@stratalog/proto/segment-files'
import type { FakeInode } from '../../disk/fake-disk.ts'
import type { FakeFileSystem } from '../../disk/fake-file-system.ts'
import { type BatchInfo, readBatchInfos } from '../log-image.ts'
import { JOURNAL_PATH, TOPICS_DIRECTORY } from '../sim-directories.ts'
import type { JournalCoverage } from './journal-options.ts'

export interface Frame {
  /** The byte position in the file. */
  readonly position: number
  readonly checksum: number
  /** These two count from the start of the ring's first lap. */
  readonly start: number
  readonly liveStart: number
  readonly sizeBytes: number
  /** The bytes that the checksum covers; the rest is padding. */
  readonly usedBytes: number
  readonly entries: readonly { readonly token: string; readonly position: number; readonly batches: BatchInfo[] }[]
}

/** What a replay would write to one log. */
export interface JournaledBatches {
  /** The base offset of the log's first segment that is not sealed. */
  readonly unsealedStart: number
  /** Never empty; in the order in which they were written. */
  readonly batches: readonly BatchInfo[]
}

export class JournalImage {
  readonly fileSystem: FakeFileSystem
  readonly #coverage: JournalCoverage
  readonly #checkpoints = new WeakMap<FakeInode, LogCheckpoint>()
  #inode: FakeInode | null = null
  /** The inode's `rewriteCount` when it was last read. */
  #rewriteCount = 0
  #header: JournalHeader | null = null
  /** The valid frames by their position, also those that are no longer needed. */
  #frames = new Map<number, Frame>()
  #liveFrames: Frame[] = []
  /** The batches of the needed frames, by token. */
  #batches = new Map<string, BatchInfo[]>()
  /** The tokens of all entries that were added to this journal. */
  readonly #usedTokens = new Set<string>()

  constructor(fileSystem: FakeFileSystem, coverage: JournalCoverage) {
    this.fileSystem = fileSystem
    this.#coverage = coverage
    this.#inode = this.#durableInode()
    // An earlier image has counted the frames that the disk already has.
    this.#read()
  }

  /** Null if the disk has no journal, or its header is corrupt. Call {@link refresh} first. */
  get id(): string | null {
    return this.#header?.id ?? null
  }

  /** The frames that the newest one declares as needed, oldest first. Call {@link refresh} first. */
  get liveFrames(): readonly Frame[] {
    return this.#liveFrames
  }

  /** Reads the frames that have become durable, and counts them. */
  refresh(): void {
    const inode = this.#durableInode()
    if (inode === this.#inode && (inode?.rewriteCount ?? 0) === this.#rewriteCount) return
    const previous = inode === this.#inode ? this.#liveFrames.at(-1) : undefined
    if (inode !== this.#inode) {
      if (inode !== null) this.#coverage.created++
      this.#inode = inode
      this.#frames.clear()
      this.#usedTokens.clear()
    }
    this.#read()
    if (previous === undefined) return
    for (const frame of this.#liveFrames) if (frame.start > previous.start) this.#count(frame, previous.liveStart)
  }

  /** Returns null if a replay would write nothing to the log in this directory. */
  batchesOf(directory: string): JournaledBatches | null {
    this.refresh()
    if (this.#batches.size === 0 || dirname(directory) !== TOPICS_DIRECTORY) return null
    const path = join(directory, LOG_CHECKPOINT_FILE)
    // A power loss may or may not undo the replacement of the checkpoint.
    const older = this.#checkpointIn(this.fileSystem.durableInode(path))
    const newer = this.#checkpointIn(this.fileSystem.inode(path))
    if (newer?.journalToken === undefined || newer.journalToken !== older?.journalToken) return null
    const unsealedStart = newer.scan.segmentBaseOffset
    const batches = this.#batches.get(newer.journalToken)?.filter(({ base }) => base >= unsealedStart) ?? []
    return batches.length === 0 ? null : { unsealedStart, batches }
  }

  #durableInode(): FakeInode | null {
    const inode = this.fileSystem.inode(JOURNAL_PATH)
    return inode === this.fileSystem.durableInode(JOURNAL_PATH) ? inode : null
  }

  #checkpointIn(inode: FakeInode | null): LogCheckpoint | null {
    if (inode === null) return null
    const checkpoint = this.#checkpoints.get(inode) ?? decodeLogCheckpoint(inode.durable)
    if (checkpoint !== null) this.#checkpoints.set(inode, checkpoint)
    return checkpoint
  }

  #read(): void {
    const bytes = this.#inode?.durable ?? Buffer.alloc(0)
    this.#rewriteCount = this.#inode?.rewriteCount ?? 0
    this.#header = bytes.length < JOURNAL_BLOCK_BYTES ? null : decodeJournalHeader(bytes)
    this.#frames = this.#header === null ? new Map() : readFrames(bytes, this.#header.id, this.#frames)
    const frames = [...this.#frames.values()].sort((left, right) => left.start - right.start)
    const liveStart = frames.at(-1)?.liveStart ?? 0
    this.#liveFrames = frames.filter(({ start }) => start >= liveStart)
    this.#batches = new Map()
    for (const { entries } of this.#liveFrames) {
      for (const { token, batches } of entries) this.#batches.getOrInsert(token, []).push(...batches)
    }
  }

  #count({ start, sizeBytes, entries }: Frame, declaredStart: number): void {
    const { capacityBytes } = this.#header!
    const coverage = this.#coverage
    coverage.entries += entries.length
    if (entries.length > 1) coverage.sharedFrames++
    if (entries.length === 0) coverage.emptyFrames++
    if (start % capacityBytes === 0) coverage.laps++
    if (start + sizeBytes - declaredStart >= capacityBytes - JOURNAL_BLOCK_BYTES) coverage.fullRings++
    for (const { token, position } of entries) {
      if (position === 0 && this.#usedTokens.has(token)) coverage.spannedRolls++
      this.#usedTokens.add(token)
    }
  }
}

/** @param known these are not decoded again unless their checksum was overwritten. */
function readFrames(bytes: Buffer, id: string, known: ReadonlyMap<number, Frame>): Map<number, Frame> {
  const frames = new Map<number, Frame>()
  for (let position = JOURNAL_BLOCK_BYTES; position + JOURNAL_BLOCK_BYTES <= bytes.length;) {
    const earlier = known.get(position)
    const frame = earlier?.checksum === bytes.readUInt32BE(position) ? earlier : readFrame(bytes, position, id)
    if (frame !== null) frames.set(position, frame)
    position += JOURNAL_BLOCK_BYTES
  }
  return frames
}

function readFrame(file: Buffer, position: number, id: string): Frame | null {
  const bytes = file.subarray(position)
  const frame = decodeJournalFrame(bytes, id)
  if (frame === null) return null
  const last = frame.entries.at(-1)
  return {
    ...frame,
    position,
    checksum: bytes.readUInt32BE(0),
    usedBytes: last === undefined ? JOURNAL_FRAME_HEADER_BYTES : last.at + last.sizeBytes,
    entries: frame.entries.map(({ token, position, at, sizeBytes }) => ({
      token,
      position,
      batches: readBatchInfos(bytes.subarray(at, at + sizeBytes)),
    })),
  }
}
