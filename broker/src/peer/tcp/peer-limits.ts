/** Size limits and timeouts of the connections between brokers, with their defaults. */
import { BATCH_BYTES_MAX } from '@stratalog/proto/records'
import type { FrameLimits } from './frame-reader.ts'

const KIB = 1024
const MIB = 1024 * KIB

export interface PeerLimits {
  /** Frame size limits after the handshake. A frame can hold at least one batch of the maximum size. */
  readonly frames: FrameLimits
  /** Frame size limits until the handshake ends: large enough for its hello message, too small to exhaust memory. */
  readonly helloFrames: FrameLimits
  /** Bytes that may be queued for one connection. Data beyond this is dropped, but an empty queue accepts any size. */
  readonly queuedBytesMax: number
  /**
   * The messages of one event loop turn are split into frames of about this size, so that the receiver can begin early.
   */
  readonly framePayloadBytes: number
  /** Maximum number of messages in a frame. */
  readonly frameMessagesMax: number
  /** Maximum body size of a request, response or announcement. */
  readonly bodyBytesMax: number
  /** Requests in flight per peer; further ones are rejected with OVERLOADED. */
  readonly requestsMax: number
  /** Maximum number of open incoming connections. */
  readonly connectionsMax: number
  /** Time between pings; doubled on an idle connection. */
  readonly pingIntervalMs: number
  /** Longest wait for a pong on the control connection before the peer is considered down; see AdaptivePingTimeout. */
  readonly peerTimeoutMs: number
  /** Longest wait for a pong on the bulk connection, where pongs are delayed by data. */
  readonly bulkTimeoutMs: number
  /** Timeout from the first packet to the end of the handshake. */
  readonly handshakeTimeoutMs: number
  /** The first and the longest delay of the reconnect backoff. */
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
