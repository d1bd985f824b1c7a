/**
 * Converts between Raft entries and the batches of the log.
 *
 * Data entries are producers' batches, transaction markers and RECORDS_DELETED control batches; Raft treats them alike.
 * A leader's first entry is a LEADER_CHANGE control batch, and a membership change is a KRAFT_VOTERS control batch.
 * Each control batch takes one offset. A batch has the same bytes in the log, on the wire and on every replica.
 */
import { invariant, isStratalogError, toLeaderEpoch, toOffset } from '@stratalog/proto'
import {
  baseOffsetOf,
  CorruptMessageError,
  decodeBatchSync,
  decodeControlRecord,
  encodeEmptyBatch,
  encodeLeaderChange,
  encodeVoters,
  isControl,
  isTransactional,
  type LogRecord,
  lacksTombstones,
  lastOffsetOf,
  leaderEpochOf,
  NO_TIMESTAMP,
  producerIdOf,
  RECORD_BATCH_OVERHEAD_BYTES,
  recordCountOf,
  sizeOf,
  stampBatch,
} from '@stratalog/proto/records'
import {
  type ConfChange,
  type ConfState,
  changeMembership,
  type Entry,
  type Message,
  type NodeId,
  type Position,
  type Term,
} from 'raft-ts'
import { endOffsetAt, leaderEpochOfTerm, positionAt, termOfLeaderEpoch } from './raft-ids.ts'

/** Writes offset and term into the batch. */
export function stampEntry(batch: Buffer, entry: { readonly base: Position; readonly term: Term }): void {
  stampBatch(batch, 0, endOffsetAt(entry.base), leaderEpochOfTerm(entry.term))
}

interface ProposingNode {
  readonly nodeId: NodeId
  /** The current configuration, against which a change is proposed. */
  readonly members: ConfState
}

/**
 * Provides the record batch of each entry. The leader and config entries that Raft itself creates come without a batch,
 * so their batches are encoded here.
 */
export class EntryBatches {
  readonly #node: ProposingNode
  /**
   * The batches encoded for Raft's own entries; created lazily. The key is the entry object, because entries are shared
   * by reference until they are read back from the log.
   */
  #encodedBatches: WeakMap<Entry<Buffer>, Buffer> | null = null

  constructor(node: ProposingNode) {
    this.#node = node
  }

  /** Returns the entry's batch, stamped with offset and term. */
  of(entry: Entry<Buffer>): Buffer {
    const batch = entry.data ?? this.#encodedBatches?.get(entry) ?? this.#encodeBatch(entry)
    invariant(baseOffsetOf(batch, 0) === entry.base, 'a batch must be stamped with the offset of its entry')
    invariant(lastOffsetOf(batch, 0) + 1 === entry.end, 'a batch must cover the offsets of its entry')
    return batch
  }

  /** Returns the message with a batch attached to every entry. */
  withBatches(message: Message<Buffer>): Message<Buffer> {
    if (message.type !== 'append' || message.entries.every(({ data }) => data !== null)) return message
    const entries = message.entries.map((entry) => (entry.data === null ? { ...entry, data: this.of(entry) } : entry))
    return { ...message, entries }
  }

  #encodeBatch(entry: Entry<Buffer>): Buffer {
    invariant(entry.kind !== 'data', 'a data entry must have a batch')
    const batch = entry.kind === 'leader' ? leaderBatch(this.#node) : votersBatch(this.#node.members, entry.change)
    stampEntry(batch, entry)
    this.#encodedBatches ??= new WeakMap()
    this.#encodedBatches.set(entry, batch)
    return batch
  }
}

/**
 * The last encoded leader-change batch. A broker that takes over from another needs the same batch for thousands of
 * partitions.
 */
let lastLeaderBatch: { readonly key: string; readonly batch: Buffer } | null = null

/**
 * Encodes a leader-change batch. Control batches have no timestamp, so that retention and searches by time ignore them.
 */
function leaderBatch({ nodeId: leaderId, members: { voters, votersOutgoing } }: ProposingNode): Buffer {
  const key = `${leaderId} of ${voters} and ${votersOutgoing}`
  if (lastLeaderBatch?.key !== key) {
    const voterIds = [...new Set([...voters, ...votersOutgoing])]
    lastLeaderBatch = { key, batch: encodeLeaderChange({ leaderId, voterIds, timestamp: NO_TIMESTAMP }) }
  }
  return Buffer.from(lastLeaderBatch.batch)
}

/** The batch of a membership change: the resulting members and the change itself. */
function votersBatch(before: ConfState, change: ConfChange | null): Buffer {
  invariant(change !== null, 'a config entry must have a change')
  const result = changeMembership(before, change)
  const after = result.kind === 'changed' ? result.confState : before
  return encodeVoters({
    voterIds: after.voters,
    outgoingVoterIds: after.votersOutgoing,
    learnerIds: after.learners,
    nextLearnerIds: after.learnersNext,
    autoLeave: after.autoLeave,
    context: Buffer.from(JSON.stringify({ transition: change.transition, steps: change.steps })),
    timestamp: NO_TIMESTAMP,
  })
}

/**
 * Splits whole batches into entries whose data are views of `bytes`. Validates only the fields needed to do so.
 * Errors: CORRUPT_MESSAGE.
 */
export function entriesIn(bytes: Buffer): Entry<Buffer>[] {
  const entries: Entry<Buffer>[] = []
  for (let position = 0; position < bytes.length;) {
    const sizeBytes = checkedBatchSizeAt(bytes, position)
    entries.push(entryAt(bytes, position, sizeBytes))
    position += sizeBytes
  }
  return entries
}

/**
 * Returns the entries for a replica whose log ends at `from`. If `from` lies inside a batch that compaction has merged,
 * the first entry is replaced by the part of that batch from `from` on.
 */
export function entriesStartingAt(from: Position, entries: Entry<Buffer>[]): Entry<Buffer>[] {
  const first = entries[0]
  if (first === undefined || first.base >= from || first.data === null || !isSplittable(first.data, from))
    return entries
  return [...entriesIn(remainderFrom(first.data, from)), ...entries.slice(1)]
}

/** Whether `position` lies inside an empty data batch without a producer id, which may be split there. */
export function isSplittable(batch: Buffer, position: Position): boolean {
  if (position <= baseOffsetOf(batch, 0) || position > lastOffsetOf(batch, 0)) return false
  return recordCountOf(batch, 0) === 0 && !isControl(batch, 0) && producerIdOf(batch, 0) === null
}

function remainderFrom(batch: Buffer, from: Position): Buffer {
  const remainder = encodeEmptyBatch(lastOffsetOf(batch, 0) + 1 - from, lacksTombstones(batch, 0))
  stampBatch(remainder, 0, endOffsetAt(from), leaderEpochOf(batch, 0))
  return remainder
}

function checkedBatchSizeAt(bytes: Buffer, position: number): number {
  const remainingBytes = bytes.length - position
  if (remainingBytes < RECORD_BATCH_OVERHEAD_BYTES)
    throw new CorruptMessageError(`${remainingBytes} bytes are not a batch`, position)
  const sizeBytes = sizeOf(bytes, position)
  if (sizeBytes >= RECORD_BATCH_OVERHEAD_BYTES && sizeBytes <= remainingBytes) return sizeBytes
  throw new CorruptMessageError(`a batch of ${sizeBytes} bytes where ${remainingBytes} are left`, position)
}

function entryAt(bytes: Buffer, position: number, sizeBytes: number): Entry<Buffer> {
  const baseOffset = baseOffsetOf(bytes, position)
  const lastOffset = lastOffsetOf(bytes, position)
  const leaderEpoch = leaderEpochOf(bytes, position)
  if (baseOffset < 0 || lastOffset < baseOffset || lastOffset === Number.MAX_SAFE_INTEGER || leaderEpoch < 0) {
    throw new CorruptMessageError(`offsets ${baseOffset}..${lastOffset} in leader epoch ${leaderEpoch}`, position)
  }
  const { kind, change } = isControl(bytes, position) ? kindAt(bytes, position) : DATA_KIND
  return {
    base: positionAt(toOffset(baseOffset)),
    end: positionAt(toOffset(lastOffset + 1)),
    term: termOfLeaderEpoch(toLeaderEpoch(leaderEpoch)),
    kind,
    bytes: kind === 'data' ? sizeBytes : 0,
    data: bytes.subarray(position, position + sizeBytes),
    change,
  }
}

type EntryKind = Pick<Entry<Buffer>, 'kind' | 'change'>

const DATA_KIND: EntryKind = { kind: 'data', change: null }
const LEADER_KIND: EntryKind = { kind: 'leader', change: null }

function kindAt(bytes: Buffer, position: number): EntryKind {
  if (isTransactional(bytes, position)) return DATA_KIND
  const record = recordAt(bytes, position)
  if (record === null) throw new CorruptMessageError('a control batch without a record', position)
  const decoded = decodeControlRecord(record)
  if (decoded.kind === 'leader-change') return LEADER_KIND
  if (decoded.kind === 'records-deleted') return DATA_KIND
  if (decoded.kind !== 'voters') throw new CorruptMessageError(`a control record of type ${decoded.type}`, position)
  if (decoded.context === null) throw new CorruptMessageError('a membership change without its steps', position)
  try {
    return { kind: 'config', change: JSON.parse(Buffer.from(decoded.context).toString()) as ConfChange }
  } catch {
    throw new CorruptMessageError('a membership change that cannot be read', position)
  }
}

function recordAt(bytes: Buffer, position: number): LogRecord | null {
  try {
    return decodeBatchSync(bytes, position).next()
  } catch (error) {
    if (error instanceof CorruptMessageError || !isStratalogError(error)) throw error
    throw new CorruptMessageError(`a control batch that cannot be read: ${error.message}`, position)
  }
}

/**
 * Describes the first mismatch between a received entry and its batch; null if there is none.
 *
 * CRCs are checked on receipt (peer/message-codec.ts) and not again here: that would be a pass over all replicated
 * bytes.
 */
export function entriesDefect(entries: readonly Entry<Buffer>[]): string | null {
  for (const entry of entries) {
    const defect = entryDefect(entry)
    if (defect !== null) return defect
  }
  return null
}

function entryDefect({ base, end, term, kind, data }: Entry<Buffer>): string | null {
  if (data === null || data.length < RECORD_BATCH_OVERHEAD_BYTES) return `the entry at ${base} has no batch`
  try {
    if (sizeOf(data, 0) !== data.length) return `the entry at ${base} is not one whole batch`
    if (baseOffsetOf(data, 0) !== base || lastOffsetOf(data, 0) + 1 !== end)
      return `the offsets of the batch at ${base} do not match its entry`
    if (leaderEpochOf(data, 0) !== term) return `the batch at ${base} has another leader epoch`
    const matchesKind = isControl(data, 0) ? kindAt(data, 0).kind === kind : kind === 'data'
    return matchesKind ? null : `the kind of the batch at ${base} does not match its entry`
  } catch (error) {
    if (error instanceof CorruptMessageError) return `the batch at ${base}: ${error.reason}`
    throw error
  }
}
