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
  /** The rate of reordered Raft messages, which take up to ten times as long. */
  readonly reorderRate: number
  /** The rate of Raft messages that are refused for lack of capacity, which is reported to the sender. */
  readonly refusalRate: number
  /** The rate of lost requests and responses, which make the sender time out. */
  readonly requestLossRate: number
  /** The bandwidth of each of a link's two channels. Excess data is queued. */
  readonly bytesPerSecond: number
}

export interface SimPeerEnd {
  readonly brokerId: number
  readonly address: PeerAddress
  readonly identity: () => PeerIdentity
  readonly stats: PeerStats
  /** Null before the endpoint is started and after it is closed. */
  readonly listener: PeerListener | null
  /** The host of `gone` reports that its process has ended. */
  onReset(gone: SimPeerEnd): void
  /** Another broker has connected with this one. */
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
