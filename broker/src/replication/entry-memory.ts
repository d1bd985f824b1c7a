/** When Raft and the network hold and release the batches of entries, see frame-memory.ts. */
import type { Entry, Message, Position } from 'raft-ts'
import { holdMemory, isAdopted, releaseMemory } from '../runtime/frame-memory.ts'

/**
 * Called when the node knows that the entries are persisted, and a drain is scheduled: its unsent messages may have them until then.
 * Other kinds of entries are not released, as membership changes outlive their entries.
 * @param persistedPosition of the node, which from now on finds the entries below it only in the log.
 */
export function releasePersisted(entries: readonly Entry<Buffer>[], persistedPosition: Position): void {
  for (const { kind, end, data } of entries) {
    if (kind !== 'data' || data === null || end > persistedPosition || !isAdopted(data)) continue
    queueMicrotask(() => releaseMemory(data))
  }
}

/** The message leaves its node. */
export function holdSent(message: Message<Buffer>): void {
  forBatches(message, holdMemory)
}

/** The network has no more use for the message. */
export function releaseSent(message: Message<Buffer>): void {
  forBatches(message, releaseMemory)
}

function forBatches(message: Message<Buffer>, action: (batch: Buffer) => void): void {
  if (message.type !== 'append') return
  for (const { data } of message.entries) if (data !== null) action(data)
}
