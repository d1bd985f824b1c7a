/**
 * A *trail* is what a copy of a log remembers of the batches that it has read, so that it can later tell whether a log
 * still has them, and from where it does not.
 *
 * ```
 *  copy          [ . . . . . . . . . . . . . . . . . . ctrl aborted ]
 *  fingerprints    ^             ^         ^ ^     ^ ^
 *                  startOffset                         emptyFrom      endOffset
 * ```
 */
import { type BatchIdentity, type Fingerprint, fingerprintOf } from '@stratalog/proto/records'

export interface Trail {
  readonly startOffset: number
  readonly endOffset: number
  /** The log had no committed record from this offset to `endOffset`. */
  readonly emptyFrom: number
  /** Of batches with records, ascending: the first, the last, and a sample that is denser towards the end. */
  readonly fingerprints: readonly Fingerprint[]
}

const FINGERPRINT_COUNT_MAX = 16
/** Two logs part where a leader epoch begins, so the batches next to such a point are kept longer. */
const EPOCH_BOUNDARY_WEIGHT = 8
const RADIX = 36
const ENCODED_TRAIL = /^(\w+\.){2}\w+( (\w+\.){4}\w*)*$/

/** Builds the trail of a range while it is read. It hashes only the first and the last batch of each leader epoch. */
export class TrailRecorder {
  readonly #startOffset: number
  #emptyFrom: number
  #fingerprints: Fingerprint[] = []
  /** The last batch with records, unless it is in `#fingerprints`. */
  #last: BatchIdentity | null = null

  constructor(startOffset: number) {
    this.#startOffset = startOffset
    this.#emptyFrom = startOffset
  }

  /** Batches with records must be added in order. Control batches and aborted ones must not be added. */
  add(batch: BatchIdentity): void {
    // Another replica may still have the records of an empty batch.
    this.skipTo(batch.lastOffset + 1)
    if (batch.recordCount === 0) return
    if (batch.leaderEpoch === this.#fingerprints.at(-1)?.leaderEpoch) {
      this.#last = batch
      return
    }
    this.#fingerprints = thinned([...this.#withLast(), fingerprintOf(batch)])
    this.#last = null
  }

  /** Notes that the offsets below this one may have records that were not read, such as deleted or corrupt ones. */
  skipTo(offset: number): void {
    this.#emptyFrom = Math.max(this.#emptyFrom, offset)
  }

  /** @param endOffset the offset up to which the range has been read. */
  trail(endOffset: number): Trail {
    const emptyFrom = Math.min(this.#emptyFrom, endOffset)
    return { startOffset: this.#startOffset, endOffset, emptyFrom, fingerprints: thinned(this.#withLast()) }
  }

  #withLast(): Fingerprint[] {
    return this.#last === null ? this.#fingerprints : [...this.#fingerprints, fingerprintOf(this.#last)]
  }
}

/** Returns the trail of a range without committed records. */
export function emptyTrail(startOffset: number, endOffset: number): Trail {
  return { startOffset, endOffset, emptyFrom: startOffset, fingerprints: [] }
}

/** @param later of a range that ends at or after the end of `earlier`. There may be a gap between them. */
export function joinTrails(earlier: Trail | null, later: Trail): Trail {
  if (earlier === null) return later
  const addsNoRecord = later.startOffset === earlier.endOffset && later.emptyFrom === later.startOffset
  // A range can end within a batch, which both trails then have.
  const knownEnd = earlier.fingerprints.at(-1)?.endOffset ?? 0
  const added = later.fingerprints.filter(({ baseOffset }) => baseOffset >= knownEnd)
  return {
    startOffset: Math.min(earlier.startOffset, later.startOffset),
    endOffset: later.endOffset,
    emptyFrom: addsNoRecord ? earlier.emptyFrom : later.emptyFrom,
    fingerprints: thinned([...earlier.fingerprints, ...added]),
  }
}

/** Returns the part of the trail below `endOffset`. */
export function truncateTrail({ startOffset, fingerprints }: Trail, endOffset: number): Trail {
  return {
    startOffset: Math.min(startOffset, endOffset),
    endOffset,
    emptyFrom: endOffset,
    fingerprints: fingerprints.filter((fingerprint) => fingerprint.endOffset <= endOffset),
  }
}

/** Returns the stored form: `START.END.EMPTY_FROM`, then ` BASE.COUNT.EPOCH.HASH.CRC` for each batch, all in base 36. */
export function encodeTrail({ startOffset, endOffset, emptyFrom, fingerprints }: Trail): string {
  const rows = fingerprints.map(({ baseOffset, endOffset, leaderEpoch, headerHash, crc }) => {
    return [baseOffset, endOffset - baseOffset, leaderEpoch, headerHash, crc]
  })
  return [[startOffset, endOffset, emptyFrom], ...rows]
    .map((row) => row.map((value) => value?.toString(RADIX) ?? '').join('.'))
    .join(' ')
}

/** Returns null for anything but an encoded trail. Copies that an earlier release has written have none. */
export function decodeTrail(text: unknown): Trail | null {
  if (typeof text !== 'string' || !ENCODED_TRAIL.test(text)) return null
  const [range, ...rows] = text.split(' ').map((row) => row.split('.').map((value) => Number.parseInt(value, RADIX)))
  const [startOffset, endOffset, emptyFrom] = range as [number, number, number]
  const fingerprints = rows.map((row) => {
    const [baseOffset, offsetCount, leaderEpoch, headerHash, crc] = row as [number, number, number, number, number]
    return { baseOffset, endOffset: baseOffset + offsetCount, leaderEpoch, headerHash, crc: crc >= 0 ? crc : null }
  })
  return { startOffset, endOffset, emptyFrom, fingerprints }
}

/** Drops the fingerprints whose removal leaves the smallest gaps, relative to their distance from the end. */
function thinned(all: readonly Fingerprint[]): Fingerprint[] {
  const kept = [...all]
  while (kept.length > FINGERPRINT_COUNT_MAX) {
    const { endOffset } = kept.at(-1)!
    const costs = kept.slice(1, -1).map((_, index) => {
      const [previous, next] = [kept[index]!, kept[index + 2]!]
      const weight = previous.leaderEpoch === next.leaderEpoch ? 1 : EPOCH_BOUNDARY_WEIGHT
      return (weight * (next.baseOffset - previous.endOffset)) / (endOffset - next.baseOffset)
    })
    kept.splice(1 + costs.indexOf(Math.min(...costs)), 1)
  }
  return kept
}
