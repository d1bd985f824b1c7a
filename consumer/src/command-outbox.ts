/**
 * Collects the pending commands of each fetch stream (a *session*), so that they are sent in one message. A command
 * starts or stops fetching a partition, or grants flow-control credit in bytes. A *handle* is the number that
 * identifies a partition on its stream.
 *
 * Memory: bounded by the number of partitions. The credits for one partition handle are summed. Stopping a partition
 * whose start is still unsent removes the start instead of adding a stop.
 */
import type { stratalog } from '@stratalog/proto'

export interface StreamCommands {
  readonly starts: stratalog.v1.FetchStart.$Properties[]
  readonly credits: stratalog.v1.FetchCredit.$Properties[]
  readonly stops: stratalog.v1.FetchStop.$Properties[]
}

interface Pending {
  readonly starts: stratalog.v1.FetchStart.$Properties[]
  readonly credits: Map<number, number>
  readonly stops: number[]
}

export class CommandOutbox {
  readonly #pending = new Map<number, Pending>()
  readonly #onCommands: (sessionId: number) => void

  /** @param onCommands called when a session has commands to send, and not again until they are drained. */
  constructor(onCommands: (sessionId: number) => void) {
    this.#onCommands = onCommands
  }

  start(sessionId: number, start: stratalog.v1.FetchStart.$Properties): void {
    this.#pendingOf(sessionId).starts.push(start)
  }

  grantCredit(sessionId: number, handle: number, bytes: number): void {
    const { credits } = this.#pendingOf(sessionId)
    credits.set(handle, (credits.get(handle) ?? 0) + bytes)
  }

  stop(sessionId: number, handle: number): void {
    const pending = this.#pendingOf(sessionId)
    pending.credits.delete(handle)
    const unsentIndex = pending.starts.findIndex((start) => start.handle === handle)
    if (unsentIndex >= 0) pending.starts.splice(unsentIndex, 1)
    else pending.stops.push(handle)
  }

  /** Removes and returns the session's pending commands, which then count as sent. */
  drain(sessionId: number): StreamCommands | null {
    const pending = this.#pending.get(sessionId)
    if (pending === undefined) return null
    this.#pending.delete(sessionId)
    return {
      starts: pending.starts,
      credits: [...pending.credits].map(([handle, bytes]) => ({ handle, bytes })),
      stops: pending.stops.map((handle) => ({ handle })),
    }
  }

  discardPending(sessionId: number): void {
    this.#pending.delete(sessionId)
  }

  #pendingOf(sessionId: number): Pending {
    let pending = this.#pending.get(sessionId)
    if (pending === undefined) {
      pending = { starts: [], credits: new Map(), stops: [] }
      this.#pending.set(sessionId, pending)
      this.#onCommands(sessionId)
    }
    return pending
  }
}
