/** Sends Raft messages to other brokers; they may be lost, duplicated or reordered. */
import type { Message } from 'raft-ts'

/** The transport for Raft messages. `send` never blocks and never throws. */
export interface PeerTransport {
  send(message: Message<Buffer>): void
  /** Sends the queued messages now, instead of at the end of this turn of the event loop. */
  flush?(): void
}
