/** Interfaces between the parts of the simulated peer network. */
import type { StratalogError } from '@stratalog/proto'
import type { Rejection } from '../../peer/handshake.ts'
import type { PeerAddress, PeerIdentity, PeerListener } from '../../peer/peer-network.ts'
import type { PeerStats } from '../../peer/peer-stats.ts'
import type { Clock } from '../../runtime/clock.ts'

/** Network faults. Rates are per-message probabilities, 0..1. */
export interface SimNetworkFaults {
  /** The minimum and maximum one-way delay. */
  readonly delayMinMs: number
  readonly delayMaxMs: number
  /** The rate of lost Raft messages. */
  readonly lossRate: number
  /** The rate of duplicated Raft messages. */
  readonly duplicationRate: number
  /** The rate of reordered Raft messages, which get up to ten times the normal delay in addition. */
  readonly reorderRate: number
  /** The rate of Raft messages that are rejected as if the send queue were full. The sender is notified. */
  readonly refusalRate: number
  /** The rate of lost requests and responses, which make the sender time out. */
  readonly requestLossRate: number
  /** The bandwidth of each of a link's two channels. Excess data is queued. */
  readonly bytesPerSecond: number
}

/** One broker's endpoint on the simulated network. */
export interface SimPeerEnd {
  readonly brokerId: number
  readonly address: PeerAddress
  readonly identity: () => PeerIdentity
  readonly stats: PeerStats
  /** Null before the endpoint is started and after it is closed. */
  readonly listener: PeerListener | null
  /** Called when the process of `gone` has exited and its host resets the connection. */
  onReset(gone: SimPeerEnd): void
  /** Called when another broker has connected to this broker. */
  onPeerConnected(brokerId: number): void
  handshake(other: SimPeerEnd | null, brokerId: number | null): Rejection | null
  isCutOff(other: SimPeerEnd): boolean
  deliverRequest(
    other: SimPeerEnd,
    request: string,
    body: Buffer,
    settle: (response: Buffer | StratalogError) => void,
  ): void
}

/** The simulated network, as its endpoints and links use it. Implemented and documented by SimPeerNetwork. */
export interface SimMedium {
  readonly clock: Clock
  readonly random: () => number
  readonly peerTimeoutMs: number
  readonly pingIntervalMs: number
  readonly faults: SimNetworkFaults
  at(address: PeerAddress): SimPeerEnd | null
  isCut(from: number, to: number): boolean
  delayMs(): number
  happens(rate: number): boolean
  leave(broker: SimPeerEnd): void
}
