/**
 * The file `committed-offset-checkpoint`: the committed offsets of the replicas in a data directory, for programs that
 * read the directory without its broker. "Committed" means committed by Raft; these are not consumer group offsets.
 *
 * A text file like Kafka's `replication-offset-checkpoint`: a version, the number of entries, and one line per replica:
 * ```
 *  0
 *  1
 *  orders 6f1d2c3b4a5968778695a4b3c2d1e0f0 3 1000 52000        topic, topic id, partition, log start, committed end
 * ```
 * Committed records never change, so the records below a line's committed end stay committed. A line may be out of
 * date, though: the log may now start later, or may have been replaced by a newer, shorter replica. A reader therefore
 * uses the lesser of the committed end and the end of the valid data in the files.
 */
import { invariant } from './invariant.ts'

export const COMMITTED_OFFSETS_FILE = 'committed-offset-checkpoint'

export interface CommittedOffsets {
  readonly topic: string
  /** 32 hexadecimal digits. The id distinguishes the topic from a deleted one with the same name. */
  readonly topicId: string
  readonly partition: number
  /** First readable offset, at most `committedEnd`. */
  readonly logStartOffset: number
  /** The end of the committed records (exclusive). */
  readonly committedEnd: number
}

const VERSION = '0'
const LINE = /^(\S+) ([0-9a-f]{32}) (\d{1,10}) (\d{1,16}) (\d{1,16})$/

/** Encodes one replica's line of the file, without the line break. */
export function encodeCommittedOffsetsLine(offsets: CommittedOffsets): string {
  const { topic, topicId, partition, logStartOffset, committedEnd } = offsets
  invariant(logStartOffset <= committedEnd, 'the log start offset must not exceed the committed end')
  return `${topic} ${topicId} ${partition} ${logStartOffset} ${committedEnd}`
}

/**
 * Encodes the whole file.
 * @param lines the results of {@link encodeCommittedOffsetsLine}.
 */
export function encodeCommittedOffsets(lines: Iterable<string>): Buffer {
  const all = [...lines]
  return Buffer.from([VERSION, String(all.length), ...all, ''].join('\n'))
}

/** Decodes the file. Returns null if it is incomplete or malformed, as it may be after a power failure. */
export function decodeCommittedOffsets(bytes: Uint8Array): CommittedOffsets[] | null {
  const lines = Buffer.from(bytes).toString('utf8').split('\n')
  const [version, count] = lines
  // The final line break leaves an empty last element.
  if (version !== VERSION || Number(count) !== lines.length - 3 || lines.at(-1) !== '') return null
  const all: CommittedOffsets[] = []
  for (const line of lines.slice(2, -1)) {
    const offsets = decodeLine(line)
    if (offsets === null) return null
    all.push(offsets)
  }
  return all
}

function decodeLine(line: string): CommittedOffsets | null {
  const match = LINE.exec(line)
  if (match === null) return null
  const [, topic = '', topicId = '', ...numbers] = match
  const [partition, logStartOffset, committedEnd] = numbers.map(Number) as [number, number, number]
  const isValid = Number.isSafeInteger(committedEnd) && logStartOffset <= committedEnd && partition <= 0x7fff_ffff
  return isValid ? { topic, topicId, partition, logStartOffset, committedEnd } : null
}
