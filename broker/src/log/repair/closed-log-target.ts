/** Locates and overwrites the corruption that prevents a log from opening. The log must stay closed meanwhile. */
import { basename } from 'node:path'
import { toLeaderEpoch, toOffset } from '@stratalog/proto'
import { leaderEpochOf } from '@stratalog/proto/records'
import { digestEpochs, type LogCheckpoint, parseSegmentFileName } from '@stratalog/proto/segment-files'
import type { FileSystem } from '../../storage/file-system.ts'
import { segmentFilePath } from '../file-names.ts'
import type { LogSegmentCorruptError } from '../log-errors.ts'
import { type RecoveryInputs, readRecoveryInputs } from '../recovery-inputs.ts'
import {
  type CorruptRange,
  type EpochLookup,
  findCorruptRange,
  overwriteSegment,
  type RepairTarget,
  withFile,
} from './corrupt-range.ts'
import { type BatchBoundary, startsEpoch, walkSegment } from './segment-walk.ts'
import { type EpochRun, findWrongEpoch } from './wrong-epoch.ts'

/** A segment file, and the position from which to read it. */
interface SegmentStart extends BatchBoundary {
  readonly path: string
}

export class ClosedLogTarget implements RepairTarget {
  readonly #fileSystem: FileSystem
  readonly #directory: string
  readonly #error: LogSegmentCorruptError
  readonly #knownFlushedEnd: number
  /** The file in which the range was found. */
  #path: string

  /** @param knownFlushedEnd the value that the log was opened with. */
  constructor(fileSystem: FileSystem, directory: string, error: LogSegmentCorruptError, knownFlushedEnd: number) {
    this.#fileSystem = fileSystem
    this.#directory = directory
    this.#error = error
    this.#knownFlushedEnd = knownFlushedEnd
    this.#path = error.path
  }

  async findRange(): Promise<CorruptRange | null> {
    const inputs = await readRecoveryInputs(this.#directory, this.#fileSystem)
    const { checkpoint } = inputs
    const baseOffset = parseSegmentFileName(basename(this.#error.path))?.offset
    if (checkpoint === null || baseOffset === undefined) return null
    const { path } = this.#error
    const epochAt = checkpointEpochs(checkpoint)
    const segmentStart = { position: 0, offset: baseOffset }
    const sealed = checkpoint.sealed.find((segment) => segment.baseOffset === baseOffset)
    if (sealed !== undefined) {
      const end = { position: sealed.sizeBytes, offset: sealed.endOffset }
      return await findCorruptRange(this.#fileSystem, { path, end, epochAt }, segmentStart)
    }
    const flushedEnd = Math.max(inputs.flushedEndOffset, this.#knownFlushedEnd)
    const range = await findCorruptRange(this.#fileSystem, { path, end: null, epochAt }, segmentStart)
    // Invalid bytes from the flushed end on are a torn write.
    if (range !== null && range.offset < flushedEnd) return range
    return await this.#findWrongEpoch(inputs, checkpoint)
  }

  async write(batches: Buffer, position: number): Promise<boolean> {
    await overwriteSegment(this.#fileSystem, { directory: this.#directory, path: this.#path }, batches, position)
    return true
  }

  /** Searches the batches after the scan start for one whose epoch is corrupt. */
  async #findWrongEpoch(inputs: RecoveryInputs, checkpoint: LogCheckpoint): Promise<CorruptRange | null> {
    const { scan, epochs } = checkpoint
    const { recoveryPoint } = inputs
    const starts = inputs.logBaseOffsets
      .filter((base) => base >= scan.segmentBaseOffset)
      .map((base) => ({
        path: segmentFilePath(this.#directory, base, 'log'),
        position: base === scan.segmentBaseOffset ? scan.position : 0,
        offset: Math.max(base, scan.offset),
      }))
    const previousEpoch = epochs.at(-1)?.[0] ?? 0
    const correction = findWrongEpoch(await this.#readEpochRuns(starts), previousEpoch, (runs) => {
      if (recoveryPoint === null) return true
      const entries = runs
        .filter((run) => run.startsEpoch)
        .map(({ epoch, offset }) => ({ epoch: toLeaderEpoch(epoch), startOffset: toOffset(offset) }))
      return digestEpochs(entries, scan.offset, recoveryPoint.flushedEndOffset) === recoveryPoint.epochDigest
    })
    const start = starts.findLast(({ offset }) => correction !== null && offset <= correction.offset)
    if (correction === null || start === undefined) return null
    this.#path = start.path
    const epochAt: EpochLookup = (offset) => (offset === correction.offset ? correction.epoch : null)
    return await findCorruptRange(this.#fileSystem, { path: start.path, end: null, epochAt }, start)
  }

  async #readEpochRuns(starts: readonly SegmentStart[]): Promise<EpochRun[]> {
    const runs: EpochRun[] = []
    const add = (batch: Buffer, { offset }: BatchBoundary): 'continue' => {
      const run = { offset, batchCount: 1, epoch: leaderEpochOf(batch, 0), startsEpoch: startsEpoch(batch) }
      const last = runs.at(-1)
      const continuesLast = last?.epoch === run.epoch && !last.startsEpoch && !run.startsEpoch
      if (continuesLast) runs[runs.length - 1] = { ...last, batchCount: last.batchCount + 1 }
      else runs.push(run)
      return 'continue'
    }
    for (const start of starts) {
      const end = await withFile(this.#fileSystem, start.path, async (file) =>
        walkSegment(file, start, await file.size(), add),
      )
      if (end.isCorrupt) break
    }
    return runs
  }
}

/** The epochs that a checkpoint records, which are those from the log start to the scan start. */
function checkpointEpochs({ epochs, logStartOffset, scan }: LogCheckpoint): EpochLookup {
  return (offset) => {
    if (offset < logStartOffset || offset >= scan.offset) return null
    return epochs.findLast(([, startOffset]) => startOffset <= offset)?.[0] ?? null
  }
}
