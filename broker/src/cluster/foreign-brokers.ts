/** Brokers that this one was recently in contact with and that belong to another cluster, or to another founding of its own. */
import { StratalogError } from '@stratalog/proto'
import { quorumOf } from '../controller/commands.ts'
import type { ForeignPeer } from '../peer/peer-port.ts'
import type { Clock } from '../runtime/clock.ts'

/** A refused broker usually exits, so it is reported for this long after the last contact. */
export const FOREIGN_BROKER_REPORT_MS: number = 10 * 60_000

/** How long a foreign broker must respond at a controller's address. Meanwhile the controller's other addresses are tried. */
export const REPLACED_AFTER_MS = 3000

/** Any process that reaches the peer port can claim any broker id. */
const BROKER_COUNT_MAX = 20

interface Contact {
  readonly reason: string
  readonly atMs: number
  /** First and last time that a foreign broker responded at the broker's own address; null if none did. */
  readonly replaced: { readonly firstMs: number; readonly lastMs: number; readonly isOtherFounding: boolean } | null
}

export class ForeignBrokers {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  /** By broker id, the least recent contact first. */
  readonly #contacts = new Map<number, Contact>()

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock
  }

  add({ brokerId, reason, isDialled, isOtherFounding }: ForeignPeer): void {
    const atMs = this.#clock.monotonicMs()
    const before = this.#contacts.get(brokerId)?.replaced ?? null
    const firstMs = before?.isOtherFounding === isOtherFounding ? before.firstMs : atMs
    const replaced = isDialled ? { firstMs, lastMs: atMs, isOtherFounding } : before
    this.#contacts.delete(brokerId)
    this.#contacts.set(brokerId, { reason, atMs, replaced })
    if (this.#contacts.size > BROKER_COUNT_MAX) this.#contacts.delete(this.#contacts.keys().next().value!)
  }

  /** A member of this cluster has connected under that id. */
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
   * An error if foreign brokers have replaced so many controllers that the rest is no majority, else null. Brokers that merely
   * connect to this one do not count.
   *
   * A starting broker could never register then. A running one stops only for another founding, because clients would reach two
   * clusters under one id; it outlasts a cluster with another id, which may have been given the addresses by accident.
   */
  replacedQuorum(controllerIds: readonly number[], phase: 'starting' | 'running'): StratalogError | null {
    const replacedIds = controllerIds.filter((id) => {
      const replaced = this.#contacts.get(id)?.replaced ?? null
      if (replaced === null || (phase === 'running' && !replaced.isOtherFounding)) return false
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
