/**
 * The port to the other brokers: Raft messages, requests and announcements, over connections that come and go.
 *
 * Messages and announcements may be lost when a connection breaks, and messages may be reordered between connections. A request
 * is answered or rejected, never both; after a timeout or a broken connection it may have taken effect.
 */
import type { ErrorName } from '@stratalog/proto'
import type { Message } from 'raft-ts'
import type { PeerTransport } from '../replication/peer-transport.ts'
import type { PeerStats } from './peer-stats.ts'

/** Where a broker accepts connections of other brokers. */
export interface PeerAddress {
  readonly host: string
  readonly port: number
}

/** The addresses of a broker: each is tried in turn until that broker answers. */
export interface PeerRoute extends PeerAddress {
  readonly alternatives?: readonly PeerAddress[] | undefined
}

/** All addresses of a route, the first choice first; at least one. */
export function addressesOf({ host, port, alternatives = [] }: PeerRoute): readonly PeerAddress[] {
  return [{ host, port }, ...alternatives]
}

/** Hosts of a broker that listens on all interfaces and advertises nothing: no address for others. */
const EVERYWHERE: ReadonlySet<string> = new Set(['', '0.0.0.0', '::'])

export function isReachable({ host }: PeerAddress): boolean {
  return !EVERYWHERE.has(host)
}

/** What a broker sends in its hello. */
export interface PeerIdentity {
  /** Null while it belongs to no cluster yet. */
  readonly clusterId: string | null
  /** Identifies the founding of its cluster. Null while it does not know it, and for releases before 0.3.0. */
  readonly foundingId: string | null
  readonly brokerId: number
  /** Names its data folder: a wiped one has another. */
  readonly directoryId: string
  /** Names of the folder's last runs, the present one last: an old backup of the folder does not know the last registered run. */
  readonly runs: readonly string[]
  /** Where in the metadata log this run is registered: a broker that has not applied so much cannot judge it. Null before. */
  readonly registeredAt: number | null
  /** Its release, such as 0.1.0. */
  readonly version: string
  /** The highest feature level that it knows; see config/feature-levels.ts. */
  readonly featureLevelMax: number
  /** Where clients reach it at each further listener, by the listener's name. */
  readonly listeners?: ReadonlyMap<string, PeerAddress>
}

/** A broker that was refused: it belongs to another cluster, or to another founding of this one. */
export interface ForeignPeer {
  readonly brokerId: number
  readonly reason: string
  /** Whether this broker opened the connection, to an address of `brokerId`. */
  readonly isDialled: boolean
  /** Whether it has this cluster's id. */
  readonly isOtherFounding: boolean
}

/** Why a connection between brokers is refused. */
export interface Rejection {
  /** A sentence without a full stop, as the side that refuses sees it. */
  readonly reason: string
  readonly code: ErrorName
}

/** Receives what peers send. Called synchronously, must not throw. */
export interface PeerListener {
  /**
   * Whether this peer's Raft messages are accepted now: whether it is the process that the cluster knows under its id. Called for
   * every frame. Requests are accepted from every peer that is not refused.
   */
  mayReplicate(peer: PeerIdentity): boolean
  /** Why connections with a peer are refused; null if they are not. Called for every hello and every incoming frame. */
  refusal(peer: PeerIdentity): Rejection | null
  onMessage(message: Message<Buffer>): void
  /** A message could not be sent: its queue was full, or its peer is not connected. Never from within `send`. */
  onSendFailed(message: Message<Buffer>): void
  /** Answers a request; a StratalogError is sent to the broker that asked. */
  onRequest(kind: string, body: Buffer, from: PeerIdentity): Promise<Buffer>
  /** In order for each connection. */
  onAnnouncement(kind: string, body: Buffer, from: number): void
  /** A peer can be reached (again): both its connections have done the handshake. */
  onPeerUp(peer: PeerIdentity): void
  /** A peer cannot be reached: its connection broke, or it has not answered for too long. */
  onPeerDown(brokerId: number): void
  onForeignPeer?(peer: ForeignPeer): void
  /** A peer has refused this broker because it was decommissioned. May be called repeatedly. */
  onDecommissioned?(reportedBy: number): void
}

/** One for each broker. */
export interface Peers extends PeerTransport {
  /** Stays connected with these, by broker id, and closes connections to others. This broker itself is ignored. */
  setPeers(peers: ReadonlyMap<number, PeerRoute>): void
  /** Asks a peer. Errors: BROKER_NOT_AVAILABLE, REQUEST_TIMED_OUT, and those of the peer. @param timeoutMs > 0. */
  request(brokerId: number, kind: string, body: Buffer, timeoutMs: number): Promise<Buffer>
  /** Asks the broker that listens there, on a connection of its own. Errors: as {@link request}. */
  requestAt(address: PeerAddress, kind: string, body: Buffer, timeoutMs: number): Promise<PeerAnswer>
  /** Sends an announcement to all peers that are up, or to one. It arrives, or its connection ends. */
  broadcast(kind: string, body: Buffer, to?: number): void
  isUp(brokerId: number): boolean
  close(): Promise<void>
}

export interface PeerAnswer {
  readonly body: Buffer
  readonly peer: PeerIdentity
}

/** The network before and after it begins. */
export interface PeerNetwork extends Peers {
  readonly address: PeerAddress
  readonly stats: Readonly<PeerStats>
  /**
   * Accepts and opens connections from now on. Once; the other methods need it, except {@link Peers.setPeers}.
   * @param advertised the address that this broker sends in its hello; default {@link address}.
   */
  begin(listener: PeerListener, advertised?: PeerAddress): void
  /** Sends another hello to all peers, as this broker belongs to a cluster now. */
  sendHello(): void
  /** Tells all peers, before it returns, that this broker will stand still for up to so long: its silence means nothing then. */
  announcePause(forMs: number): void
}
