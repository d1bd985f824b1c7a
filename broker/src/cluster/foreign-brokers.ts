/** Brokers that this one was recently in contact with and that belong to another cluster, or to another founding of its own. */
import { StratalogError } from '@stratalog/proto'
import { quorumOf } from '../controller/commands.ts'
import type { ForeignPeer } from '../peer/peer-port.ts'
import type { Clock } from '../runtime/clock.ts'

/** A refused broker usually exits, so it is reported for this long after the last contact. */
export const FOREIGN_BROKER_REPORT_MS: number = 10 * 60_000

/** How long another founding must respond at a controller's address. Meanwhile the controller's other addresses are tried. */
export const REPLACED_AFTER_MS = 3000

/** Any process that reaches the peer port can claim any broker id. */
const BROKER_COUNT_MAX = 20

interface Contact {
  readonly reason: string
  readonly atMs: number
  /** First and last time that another founding responded at the broker's own address; null if it never did. */
  readonly replaced: { readonly firstMs: number; readonly lastMs: number } | null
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
    const replaced = isDialled && isOtherFounding ? { firstMs: before?.firstMs ?? atMs, lastMs: atMs } : before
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
   * An error if another founding has replaced so many controllers that the rest is no majority, else null. The broker must stop
   * then, or clients would reach two clusters under one id. Brokers that merely connect to this one do not count.
   */
  replacedQuorum(controllerIds: readonly number[]): StratalogError | null {
    const replacedIds = controllerIds.filter((id) => {
      const replaced = this.#contacts.get(id)?.replaced ?? null
      return replaced !== null && replaced.lastMs - replaced.firstMs >= REPLACED_AFTER_MS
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
