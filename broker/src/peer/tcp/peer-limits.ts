/** Size limits and timeouts of the peer network, with their defaults. */
import { BATCH_BYTES_MAX } from '@stratalog/proto/records'
import type { FrameLimits } from './frame-reader.ts'

const KIB = 1024
const MIB = 1024 * KIB

export interface PeerLimits {
  /** Limits after the handshake. A frame can hold at least one batch of the maximum size. */
  readonly frames: FrameLimits
  /** Limits before the handshake: enough for a hello, too small to exhaust memory. */
  readonly helloFrames: FrameLimits
  /** Bytes that may be queued for one connection. Further data is dropped unless the queue is empty. */
  readonly queuedBytesMax: number
  /** A turn's messages are split into frames of about this size, so that the receiver can begin early. */
  readonly framePayloadBytes: number
  /** Messages in a frame. */
  readonly frameMessagesMax: number
  /** Body of a request, a response or an announcement. */
  readonly bodyBytesMax: number
  /** Requests in flight per peer; further ones are rejected with OVERLOADED. */
  readonly requestsMax: number
  /** Connections accepted at one time. */
  readonly connectionsMax: number
  /** Time between pings; doubled on an idle connection. */
  readonly pingIntervalMs: number
  /** Longest time for which a peer may leave a ping on its control connection unanswered before it is down; see SilenceLimit. */
  readonly peerTimeoutMs: number
  /** The same for a bulk connection, where a pong is delayed by data. */
  readonly bulkTimeoutMs: number
  /** From the first packet to the end of the handshake. */
  readonly handshakeTimeoutMs: number
  readonly reconnectMinMs: number
  readonly reconnectMaxMs: number
}

export const PEER_LIMITS: PeerLimits = {
  frames: { frameBytesMax: BATCH_BYTES_MAX + 16 * MIB, headerBytesMax: 8 * MIB },
  helloFrames: { frameBytesMax: 64 * KIB, headerBytesMax: 64 * KIB },
  queuedBytesMax: 32 * MIB,
  framePayloadBytes: MIB,
  frameMessagesMax: 20_000,
  bodyBytesMax: 64 * MIB,
  requestsMax: 1_000,
  connectionsMax: 1_000,
  pingIntervalMs: 100,
  peerTimeoutMs: 1_000,
  bulkTimeoutMs: 10_000,
  handshakeTimeoutMs: 3_000,
  reconnectMinMs: 50,
  reconnectMaxMs: 2_000,
}
