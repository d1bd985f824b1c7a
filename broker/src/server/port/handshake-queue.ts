/**
 * Spreads TLS handshakes over the turns of the event loop. Each takes milliseconds, so a storm of reconnects would
 * otherwise hold up replication and the heartbeats of peers.
 */
import type { Socket } from 'node:net'

/** A turn begins one handshake, and another for each such time that the last turn took, so that load starves none. */
const TURN_MS_PER_HANDSHAKE = 20

export class HandshakeQueue {
  readonly #begin: (socket: Socket) => void
  readonly #waiting = new Set<Socket>()
  #isScheduled = false

  constructor(begin: (socket: Socket) => void) {
    this.#begin = begin
  }

  add(socket: Socket): void {
    this.#waiting.add(socket)
    if (!this.#isScheduled) this.#beginSome(1)
  }

  #beginSome(countMax: number): void {
    let count = 0
    for (const socket of this.#waiting) {
      if (count === countMax) break
      this.#waiting.delete(socket)
      // The client has given up, and will connect again.
      if (socket.destroyed || socket.readableEnded) continue
      this.#begin(socket)
      count++
    }
    this.#isScheduled = count > 0
    const startMs = performance.now()
    if (count > 0)
      setImmediate(() => this.#beginSome(1 + Math.floor((performance.now() - startMs) / TURN_MS_PER_HANDSHAKE)))
  }
}
