/**
 * Routes input from other brokers: Raft messages to their group, requests to their handler, announcements to their
 * subscriber.
 *
 * Also notifies the Raft groups when a broker becomes reachable or unreachable, because quiescent groups run no timers.
 */
import type { Message } from 'raft-ts'
import type { RaftGroupTable } from '../replication/raft-group-table.ts'
import type { EventLog } from '../runtime/event-log.ts'
import type { TickLoop } from '../runtime/tick-loop.ts'
import type { ListenerAddresses } from './listener-addresses.ts'
import type { ForeignPeer, PeerIdentity, PeerListener, Rejection } from './peer-network.ts'
import type { PeerRequests } from './peer-requests.ts'

/** Decides which brokers may connect, and which may participate in Raft groups. */
export type PeerAdmission = Pick<PeerListener, 'rejectionOf' | 'mayReplicate'>

export interface PeerRouterOptions {
  readonly admission: PeerAdmission
  /** Whether this broker responds to the vote requests of an admitted peer. */
  readonly mayVoteFor: (peer: PeerIdentity) => boolean
  readonly groups: RaftGroupTable
  /** The tick loop of the Raft groups. */
  readonly ticks: Pick<TickLoop, 'tickWithin'>
  readonly requests: Pick<PeerRequests, 'receive'>
  /**
   * Handles an announcement.
   * @returns why the announcement was ignored, or null if it was valid.
   */
  readonly onAnnouncement: (kind: string, body: Buffer, from: number) => string | null
  /** See {@link PeerListener.isStandby}. */
  readonly isStandby: (brokerId: number) => boolean
  /** See {@link PeerListener.onSendFailed}. */
  readonly onSendFailed: (message: Message<Buffer>) => void
  /** Called when a broker becomes reachable. */
  readonly onUp: (brokerId: number) => void
  /** Called for a peer that belongs to another cluster. */
  readonly onForeign: (peer: ForeignPeer) => void
  /** See {@link PeerListener.onDecommissioned}. */
  readonly onDecommissioned: (reportedBy: number, reason: string) => void
  readonly listeners?: ListenerAddresses | undefined
  /** Called when the set of reachable brokers changes. */
  readonly onChange: () => void
  readonly logger: EventLog
}

const LOGGED_WARNINGS_MAX = 100
/**
 * Maximum delay of the next Raft tick after a peer is lost. Elections for the groups that the peer led begin at that
 * tick. The delay gives other brokers time to detect the loss too, because they refuse to vote until they have.
 */
const ELECTION_DELAY_MS = 15

export class PeerRouter implements PeerListener {
  readonly #options: PeerRouterOptions
  readonly #reachablePeers = new Map<number, PeerIdentity>()
  /**
   * The warnings about ignored announcements that have been logged. Each warning is logged only once, because a newer
   * release may frequently send announcements of an unknown kind.
   */
  readonly #loggedWarnings = new Set<string>()

  constructor(options: PeerRouterOptions) {
    this.#options = options
  }

  /**
   * Whether a broker is reachable and its current run (the period since it last started) has the id `run`. See
   * {@link PeerIdentity.runs}.
   */
  isUpWithRun(brokerId: number, run: string): boolean {
    const peer = this.#reachablePeers.get(brokerId)
    return peer?.runs.at(-1) === run
  }

  /** The highest feature level that a broker knows; null when it cannot be reached. */
  featureLevelMaxOf(brokerId: number): number | null {
    return this.#reachablePeers.get(brokerId)?.featureLevelMax ?? null
  }

  /**
   * The id of the cluster bootstrap ("founding") that a broker reported when it connected; null if it had none or
   * cannot be reached.
   */
  foundingIdOf(brokerId: number): string | null {
    return this.#reachablePeers.get(brokerId)?.foundingId ?? null
  }

  isStandby(brokerId: number): boolean {
    return this.#options.isStandby(brokerId)
  }

  mayReplicate(peer: PeerIdentity): boolean {
    const isAdmitted = this.#options.admission.mayReplicate(peer)
    if (isAdmitted) this.#options.groups.peerAdmitted(peer.brokerId, peer.runs.at(-1)!)
    return isAdmitted
  }

  rejectionOf(peer: PeerIdentity): Rejection | null {
    return this.#options.admission.rejectionOf(peer)
  }

  onMessage(message: Message<Buffer>, from: PeerIdentity): void {
    const isVoteRequest = message.type === 'pre-vote-request' || message.type === 'vote-request'
    if (!isVoteRequest || this.#options.mayVoteFor(from)) this.#options.groups.step(message)
  }

  onSendFailed(message: Message<Buffer>): void {
    this.#options.groups.sendFailed(message)
    this.#options.onSendFailed(message)
  }

  onRequest(kind: string, body: Buffer, from: PeerIdentity): Promise<Buffer> {
    return this.#options.requests.receive(kind, body, from)
  }

  onAnnouncement(kind: string, body: Buffer, from: number): void {
    const defect = this.#options.onAnnouncement(kind, body, from)
    if (defect === null) return
    const key = `${from} ${kind} ${defect}`
    if (this.#loggedWarnings.has(key)) return
    if (this.#loggedWarnings.size >= LOGGED_WARNINGS_MAX) this.#loggedWarnings.clear()
    this.#loggedWarnings.add(key)
    this.#options.logger.warn({ kind, from, defect }, 'ignored an announcement from another broker')
  }

  onPeerUp(peer: PeerIdentity): void {
    const { groups, onUp, onChange, logger } = this.#options
    this.#reachablePeers.set(peer.brokerId, peer)
    this.#options.listeners?.update(peer)
    logger.info({ peer: peer.brokerId, version: peer.version }, 'a broker is reachable')
    groups.peerUp(peer.brokerId)
    onUp(peer.brokerId)
    onChange()
  }

  onForeignPeer(peer: ForeignPeer): void {
    this.#options.onForeign(peer)
  }

  onDecommissioned(reportedBy: number, reason: string): void {
    this.#options.onDecommissioned(reportedBy, reason)
  }

  onPeerDown(brokerId: number): void {
    const { groups, ticks, onChange, logger } = this.#options
    this.#reachablePeers.delete(brokerId)
    logger.warn({ peer: brokerId }, 'a broker cannot be reached')
    groups.peerLost(brokerId)
    ticks.tickWithin(ELECTION_DELAY_MS)
    onChange()
  }
}
