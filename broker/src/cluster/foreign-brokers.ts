/**
 * Tracks recent contacts with foreign brokers: those that have a different cluster id, or the same cluster id with a
 * different founding id. The founding id distinguishes clusters that were bootstrapped separately with one cluster id.
 */
import { StratalogError } from '@stratalog/proto'
import { quorumOf } from '../controller/commands.ts'
import type { ForeignPeer } from '../peer/peer-network.ts'
import type { Clock } from '../runtime/clock.ts'

/** How long a foreign broker is reported after the last contact. A rejected broker usually exits soon afterwards. */
export const FOREIGN_BROKER_REPORT_MS: number = 10 * 60_000

/**
 * How long a foreign broker must respond at a controller's address before that controller counts as replaced. The
 * controller's other addresses are tried in the meantime.
 */
export const REPLACED_AFTER_MS = 3000

/** Limit on tracked brokers, because any process that reaches the peer port can claim any broker id. */
const BROKER_COUNT_MAX = 20

interface Contact {
  readonly reason: string
  readonly atMs: number
  /**
   * Set if a foreign broker has taken over the address known for this broker id. It holds the first and the last time
   * at which the foreign broker responded to an outgoing connection.
   */
  readonly replaced: { readonly firstMs: number; readonly lastMs: number; readonly hasOtherFoundingId: boolean } | null
}

export class ForeignBrokers {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  /** By broker id, the least recent contact first. */
  readonly #contacts = new Map<number, Contact>()

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock
  }

  add({ brokerId, reason, isDialled, hasOtherFoundingId }: ForeignPeer): void {
    const atMs = this.#clock.monotonicMs()
    const previous = this.#contacts.get(brokerId)?.replaced ?? null
    const firstMs = previous?.hasOtherFoundingId === hasOtherFoundingId ? previous.firstMs : atMs
    const replaced = isDialled ? { firstMs, lastMs: atMs, hasOtherFoundingId } : previous
    this.#contacts.delete(brokerId)
    this.#contacts.set(brokerId, { reason, atMs, replaced })
    if (this.#contacts.size > BROKER_COUNT_MAX) this.#contacts.delete(this.#contacts.keys().next().value!)
  }

  /** Call when a member of this cluster has connected with that broker id. */
  remove(brokerId: number): void {
    this.#contacts.delete(brokerId)
  }

  /** One sentence for each broker, for the health report. */
  problems(): string[] {
    const oldestMs = this.#clock.monotonicMs() - FOREIGN_BROKER_REPORT_MS
    return [...this.#contacts]
      .filter(([, { atMs }]) => atMs > oldestMs)
      .map(([brokerId, { reason }]) => `broker ${brokerId} belongs to another cluster and is refused: ${reason}`)
  }

  /**
   * Returns an error if foreign brokers have replaced so many controllers that the rest are not a majority; otherwise
   * null. Only outgoing connections to the controllers' addresses count.
   *
   * A starting broker always fails in that case, because it could never register. A running broker fails only for a
   * different founding id, because clients would then reach two clusters with one cluster id. It keeps running if the
   * cluster id differs, since the other cluster may have been given these addresses by accident.
   */
  replacedQuorumError(controllerIds: readonly number[], phase: 'starting' | 'running'): StratalogError | null {
    const replacedIds = controllerIds.filter((id) => {
      const replaced = this.#contacts.get(id)?.replaced ?? null
      if (replaced === null || (phase === 'running' && !replaced.hasOtherFoundingId)) return false
      return replaced.lastMs - replaced.firstMs >= REPLACED_AFTER_MS
    })
    const [firstId] = replacedIds
    if (firstId === undefined || controllerIds.length - replacedIds.length >= quorumOf(controllerIds.length))
      return null
    const { reason } = this.#contacts.get(firstId)!
    return new StratalogError(
      'INCONSISTENT_CLUSTER_ID',
      `controllers ${replacedIds.join(', ')} were replaced: ${reason}`,
    )
  }
}
