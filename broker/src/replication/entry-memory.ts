/**
 * Retains and releases the memory of the record batches in Raft entries, while Raft or the network uses them. That
 * memory belongs to received network frames; see frame-memory.ts.
 */
import type { Entry, Message, Position } from 'raft-ts'
import { releaseMemory, retainMemory } from '../runtime/frame-memory.ts'

/**
 * Releases the batches of persisted data entries. Call it after the Raft node has been notified that they are
 * persisted and its pending messages have been sent, because those messages may reference the batches.
 * Other kinds of entries are not released, because membership changes outlive their entries.
 * @param persistedPosition the node now reads the entries below this position only from the log.
 */
export function releasePersisted(entries: readonly Entry<Buffer>[], persistedPosition: Position): void {
  for (const { kind, end, data } of entries) {
    if (kind === 'data' && data !== null && end <= persistedPosition) releaseMemory(data)
  }
}

/** Retains the batches of an outgoing message. */
export function retainMessageBatches(message: Message<Buffer>): void {
  forEachBatch(message, retainMemory)
}

/** Releases the batches of a message that the network no longer needs. */
export function releaseMessageBatches(message: Message<Buffer>): void {
  forEachBatch(message, releaseMemory)
}

function forEachBatch(message: Message<Buffer>, action: (batch: Buffer) => void): void {
  if (message.type !== 'append') return
  for (const { data } of message.entries) if (data !== null) action(data)
}
