/** The offset ranges of leader epochs, in the text format of Kafka's LeaderEpochCheckpointFile. */

import { type LeaderEpoch, type Offset, toLeaderEpoch, toOffset } from '../ids.ts'
import { RECOVERY_EPOCH_GAP } from '../record-batch/history-id.ts'

/** The leader of `epoch` wrote the batches from `startOffset` (inclusive) up to the next entry's start offset. */
export interface EpochEntry {
  readonly epoch: LeaderEpoch
  readonly startOffset: Offset
}

/** Encodes the file: version 0, the number of entries, and a line `epoch startOffset` for each. */
export function encodeEpochCheckpoint(entries: readonly EpochEntry[]): Buffer {
  const lines = entries.map((entry) => `${entry.epoch} ${entry.startOffset}`)
  return Buffer.from(`${['0', String(entries.length), ...lines].join('\n')}\n`)
}

/** Decodes the file. Returns null if it is malformed, or if epochs or offsets do not increase. */
export function decodeEpochCheckpoint(bytes: Buffer): EpochEntry[] | null {
  const [version, count, ...lines] = bytes.toString('latin1').trimEnd().split('\n')
  if (version !== '0' || Number(count) !== lines.length) return null
  const entries: EpochEntry[] = []
  for (const line of lines) {
    const match = /^(\d{1,10}) (\d{1,16})$/.exec(line)
    if (match === null || Number(match[1]) > 0x7fff_ffff || !Number.isSafeInteger(Number(match[2]))) return null
    const entry = { epoch: toLeaderEpoch(Number(match[1])), startOffset: toOffset(Number(match[2])) }
    const last = entries.at(-1)
    if (last !== undefined && (entry.epoch <= last.epoch || entry.startOffset <= last.startOffset)) return null
    entries.push(entry)
  }
  return entries
}

/**
 * Whether a recovery from a lost majority lies between two leader epochs. The elections that a restored snapshot has
 * missed are far fewer than the epochs that it skips.
 */
export function spansRecovery(earlierEpoch: number, laterEpoch: number): boolean {
  return laterEpoch - earlierEpoch >= RECOVERY_EPOCH_GAP / 2
}
