/**
 * The interface to other brokers: Raft messages, requests and announcements over connections that may fail.
 *
 * Messages and announcements may be lost when a connection breaks, and messages may be reordered between connections. A
 * request either resolves or rejects, never both; after a timeout or a broken connection it may have taken effect.
 */
import type { ErrorName } from '@stratalog/proto'
import type { Message } from 'raft-ts'
import type { PeerTransport } from '../replication/peer-transport.ts'
import type { PeerStats } from './peer-stats.ts'

/** The address at which a broker accepts peer connections. */
export interface PeerAddress {
  readonly host: string
  readonly port: number
}

/** The addresses of a broker, tried in turn until it responds. */
export interface PeerRoute extends PeerAddress {
  readonly alternatives?: readonly PeerAddress[] | undefined
}

/** All addresses of a route, the first choice first; at least one. */
export function addressesOf({ host, port, alternatives = [] }: PeerRoute): readonly PeerAddress[] {
  return [{ host, port }, ...alternatives]
}

/** Wildcard hosts of a broker that listens on all interfaces and advertises no address. Peers cannot dial them. */
export const WILDCARD_HOSTS: ReadonlySet<string> = new Set(['', '0.0.0.0', '::'])

export function isDialable({ host }: PeerAddress): boolean {
  return !WILDCARD_HOSTS.has(host)
}

/** The identity that a broker sends in its hello, the handshake message of a peer connection. */
export interface PeerIdentity {
  /** Null until the broker has joined a cluster. */
  readonly clusterId: string | null
  /**
   * A random id that is chosen when a cluster is first formed. It distinguishes clusters that have the same cluster id.
   * Null while unknown.
   */
  readonly foundingId: string | null
  readonly brokerId: number
  /** Identifies the broker's data directory; changes when the directory is wiped. */
  readonly directoryId: string
  /**
   * Ids of the latest runs on this data directory, the current run last. A run lasts from a broker's start until it
   * stops. A directory restored from an old backup can be detected, because its list lacks the last registered run.
   */
  readonly runs: readonly string[]
  /**
   * Position of this run's registration in the metadata log; null before it registers. A broker that has not applied
   * the log that far cannot validate the run.
   */
  readonly registeredAt: number | null
  /** The broker's release, such as 0.1.0. */
  readonly version: string
  /** The highest feature level that the broker supports; see config/feature-levels.ts. */
  readonly featureLevelMax: number
  /** The client addresses of the broker's additional listeners, by listener name. */
  readonly listeners?: ReadonlyMap<string, PeerAddress>
}

/** A broker that was rejected because it has a different cluster id or {@link PeerIdentity.foundingId}. */
export interface ForeignPeer {
  readonly brokerId: number
  readonly reason: string
  /** Whether the connection is outgoing: this broker dialled an address that it has for `brokerId`. */
  readonly isDialled: boolean
  /** Whether the peer has this cluster's id but a different founding id. */
  readonly hasOtherFoundingId: boolean
}

/** Why a connection between brokers is refused. */
export interface Rejection {
  /** A sentence without a full stop, from the point of view of the rejecting side. */
  readonly reason: string
  readonly code: ErrorName
}

/** Receives input from peers. Its methods are called synchronously and must not throw. */
export interface PeerListener {
  /**
   * Whether this peer's Raft messages are accepted. They are accepted only from the process that is registered under
   * the peer's broker id. Called for every frame. Requests, in contrast, are accepted from any peer that is not
   * rejected.
   */
  mayReplicate(peer: PeerIdentity): boolean
  /** Whether the broker has only standby replicas, so that appends to it may be delayed briefly. */
  isStandby?(brokerId: number): boolean
  /** Returns the reason to reject connections with a peer, or null. Called for every hello and every incoming frame. */
  rejectionOf(peer: PeerIdentity): Rejection | null
  onMessage(message: Message<Buffer>, from: PeerIdentity): void
  /**
   * Called when a message could not be sent because its queue was full or its peer is not connected. Never called from
   * within `send`.
   */
  onSendFailed(message: Message<Buffer>): void
  /** Handles a request; a thrown StratalogError is returned to the requesting broker. */
  onRequest(kind: string, body: Buffer, from: PeerIdentity): Promise<Buffer>
  /** Announcements arrive in order on each connection. */
  onAnnouncement(kind: string, body: Buffer, from: number): void
  /** A peer became reachable: the control and bulk connections to it have both completed the handshake. */
  onPeerUp(peer: PeerIdentity): void
  /** A peer became unreachable: its connection broke or timed out. */
  onPeerDown(brokerId: number): void
  onForeignPeer?(peer: ForeignPeer): void
  /** A peer has rejected this broker as decommissioned. May be called repeatedly. */
  onDecommissioned?(reportedBy: number, reason: string): void
}

/** The peer network. Each broker has one. */
export interface Peers extends PeerTransport {
  /** Maintains connections to these peers, by broker id, and closes all others. An entry for this broker is ignored. */
  setPeers(peers: ReadonlyMap<number, PeerRoute>): void
  /**
   * Sends a request to a peer.
   *
   * Errors: BROKER_NOT_AVAILABLE, REQUEST_TIMED_OUT, and any error that the peer returns.
   *
   * @param timeoutMs must be positive.
   */
  request(brokerId: number, kind: string, body: Buffer, timeoutMs: number): Promise<Buffer>
  /** Sends a request to the broker at an address, on a dedicated connection. Errors: as {@link request}. */
  requestAt(address: PeerAddress, kind: string, body: Buffer, timeoutMs: number): Promise<PeerResponse>
  /**
   * Sends an announcement (a one-way message) to all reachable peers, or only to `to`. If the announcement cannot be
   * delivered, the connection is closed.
   */
  broadcast(kind: string, body: Buffer, to?: number): void
  isUp(brokerId: number): boolean
  close(): Promise<void>
}

export interface PeerResponse {
  readonly body: Buffer
  readonly peer: PeerIdentity
}

/** The peer network with its lifecycle methods. */
export interface PeerNetwork extends Peers {
  readonly address: PeerAddress
  readonly stats: Readonly<PeerStats>
  /**
   * Starts accepting and opening connections. Call it once, before any other method except {@link Peers.setPeers}.
   * @param advertised the address that this broker sends in its hello; default {@link address}.
   */
  begin(listener: PeerListener, advertised?: PeerAddress): void
  /** The address in the hello of a broker that is connected to this one and may replicate; null if there is none. */
  announcedAddressOf(brokerId: number): PeerAddress | null
  /** Sends a new hello to all peers after this broker has joined a cluster. */
  sendHello(): void
  /**
   * Tells all peers that this broker will pause for up to `forMs`, so that they do not consider it down. The
   * announcement is written to the sockets before this method returns.
   */
  announcePause(forMs: number): void
}
