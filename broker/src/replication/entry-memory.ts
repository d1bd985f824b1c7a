/** Retains and releases the batches of entries on behalf of Raft and the network; see frame-memory.ts. */
import type { Entry, Message, Position } from 'raft-ts'
import { holdMemory, isAdopted, releaseMemory } from '../runtime/frame-memory.ts'

/**
 * Releases the batches of persisted data entries. Call it after the node was told that they are persisted and a drain
 * is scheduled, because until that drain the node's unsent messages may reference them. Other kinds of entries are not
 * released, because membership changes outlive their entries.
 * @param persistedPosition the node's persisted position; it now reads entries below it only from the log.
 */
export function releasePersisted(entries: readonly Entry<Buffer>[], persistedPosition: Position): void {
  for (const { kind, end, data } of entries) {
    if (kind !== 'data' || data === null || end > persistedPosition || !isAdopted(data)) continue
    queueMicrotask(() => releaseMemory(data))
  }
}

/** Retains the batches of an outgoing message. */
export function holdSent(message: Message<Buffer>): void {
  forBatches(message, holdMemory)
}

/** Releases the batches of a message that the network no longer needs. */
export function releaseSent(message: Message<Buffer>): void {
  forBatches(message, releaseMemory)
}

function forBatches(message: Message<Buffer>, action: (batch: Buffer) => void): void {
  if (message.type !== 'append') return
  for (const { data } of message.entries) if (data !== null) action(data)
}
