/**
 * Announces to the other brokers which partitions this one leads, and receives their announcements.
 *
 * Changes within one event loop turn form one announcement, and a broker that connects receives the full list. An
 * announcement can be lost only if its connection fails, so the full list after reconnecting repairs the loss.
 */
import type { Peers } from '../peer/peer-network.ts'
import type { LeaderEntry, LeaderTable } from './leader-table.ts'
import { LEADERS, type LeaderRow } from './peer-requests.ts'

export interface LeaderAnnouncementsOptions {
  readonly table: LeaderTable
  readonly peers: Pick<Peers, 'broadcast'>
  /** Returns the partitions that this broker currently leads and serves. */
  readonly ledPartitions: () => Iterable<LeaderEntry>
  readonly onChange: () => void
}

/** Each broker has one instance. */
export class LeaderAnnouncements {
  readonly #options: LeaderAnnouncementsOptions
  #pendingRows: LeaderRow[] = []

  constructor(options: LeaderAnnouncementsOptions) {
    this.#options = options
  }

  /** Announces that this broker now leads a partition. */
  leadershipGained(entry: LeaderEntry): void {
    const { table, onChange, peers } = this.#options
    if (table.update(entry)) onChange()
    if (this.#pendingRows.push(rowOf(entry)) > 1) return
    queueMicrotask(() => {
      const rows = this.#pendingRows
      this.#pendingRows = []
      peers.broadcast(LEADERS.kind, LEADERS.body.encode(rows))
    })
  }

  /** Sends the full list to a broker that has become reachable. */
  sendAllTo(brokerId: number): void {
    const rows = Array.from(this.#options.ledPartitions(), rowOf)
    if (rows.length > 0) this.#options.peers.broadcast(LEADERS.kind, LEADERS.body.encode(rows), brokerId)
  }

  /**
   * Applies another broker's announcement.
   * @returns why it is invalid, or null.
   */
  receive(body: Buffer, leaderId: number): string | null {
    const { table, onChange } = this.#options
    let rows: readonly LeaderRow[]
    try {
      rows = LEADERS.body.decode(body)
    } catch {
      return 'not a list of leaders'
    }
    const changes = rows.filter(([topicId, partition, leaderEpoch]) => {
      return table.update({ topicId, partition, leaderId, leaderEpoch })
    })
    if (changes.length > 0) onChange()
    return null
  }
}

function rowOf({ topicId, partition, leaderEpoch }: LeaderEntry): LeaderRow {
  return [topicId, partition, leaderEpoch]
}
