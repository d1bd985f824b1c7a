/**
 * Notifies the members of a Raft group that this broker's replica has failed, so that they elect a new leader.
 *
 * A quiescent (idle) group runs no timers, and the broker is still connected, so the followers would not notice the
 * failure. One last heartbeat restarts their election timers. No further heartbeat arrives in time, so they hold an
 * election. The heartbeat may be lost, so it is resent until the replica is closed, at an interval long enough for an
 * election. Nodes in later terms ignore it.
 */
import type { Message, NodeId, Term } from 'raft-ts'
import type { Clock } from '../runtime/clock.ts'
import type { PeerTransport } from './peer-transport.ts'

/** Interval between heartbeats, in ms. It spans several election timeouts. */
const RESEND_INTERVAL_MS = 10_000

export interface FailedLeader {
  readonly group: string
  readonly nodeId: NodeId
  readonly term: Term
  /** The members other than the leader. */
  readonly members: readonly NodeId[]
}

export class ResignationNotice {
  readonly #clock: Pick<Clock, 'schedule'>
  readonly #transport: PeerTransport
  #cancel: (() => void) | null = null

  constructor(clock: Pick<Clock, 'schedule'>, transport: PeerTransport) {
    this.#clock = clock
    this.#transport = transport
  }

  /** Sends the notice, and repeats it until {@link stop}. */
  send(failed: FailedLeader): void {
    const { group, nodeId: from, term, members } = failed
    for (const to of members) {
      const heartbeat: Message<Buffer> = { type: 'heartbeat', group, from, to, term, commit: 0, readRound: 0 }
      this.#transport.send(heartbeat)
    }
    this.#cancel = this.#clock.schedule(RESEND_INTERVAL_MS, () => this.send(failed))
  }

  stop(): void {
    this.#cancel?.()
    this.#cancel = null
  }
}
