/** State shared by the components of the peer network. */
import { ERRORS, type ErrorName } from '@stratalog/proto'
import type { Clock } from '../../runtime/clock.ts'
import type { Logger } from '../../runtime/logger.ts'
import type { ChannelKind, PeerFrame } from '../frame-codec.ts'
import type { Rejection } from '../handshake.ts'
import type { PeerAddress, PeerIdentity, PeerListener } from '../peer-network.ts'
import type { PeerStats } from '../peer-stats.ts'
import { PROTOCOL_VERSIONS } from '../protocol-version.ts'
import type { PeerLimits } from './peer-limits.ts'
import type { RejectionLog } from './rejection-log.ts'
import type { SocketFactory } from './socket-factory.ts'

/** Each TcpPeers has one context. */
export interface PeerContext {
  /**
   * Returns this broker's identity. It is called for every handshake, because the broker may have joined a cluster
   * since the previous one.
   */
  readonly identity: () => PeerIdentity
  readonly listener: PeerListener
  /** The address that this broker advertises to peers in its handshake (`hello`) frame. */
  readonly advertised: PeerAddress
  readonly clock: Clock
  /** Returns a random number in [0, 1). */
  readonly random: () => number
  readonly sockets: SocketFactory
  readonly limits: PeerLimits
  readonly stats: PeerStats
  readonly logger: Logger
  readonly rejections: RejectionLog
  readonly onAuthenticationFailed: () => void
}

export function helloFrame(context: PeerContext, channel: ChannelKind | null): PeerFrame {
  return {
    kind: 'hello',
    hello: { versions: PROTOCOL_VERSIONS, channel, identity: context.identity(), address: context.advertised },
  }
}

/** Decodes the rejection in a peer's frame. An unknown code becomes BROKER_NOT_AVAILABLE. */
export function decodeRejection(frame: Extract<PeerFrame, { kind: 'refusal' }>): Rejection {
  const code = Object.hasOwn(ERRORS, frame.code) ? (frame.code as ErrorName) : 'BROKER_NOT_AVAILABLE'
  return { reason: `rejected by the peer: ${frame.reason}`, code }
}
