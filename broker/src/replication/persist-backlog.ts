/**
 * Counts the entry bytes that wait for this broker's disk, across all partitions.
 *
 * Leaders limit their bytes in flight per partition, and a majority commits without a slow follower. Without a
 * broker-wide limit, such a follower would hold 16 MiB for each partition, and so would a slow leader.
 */
export class PersistBacklog {
  readonly #limitBytes: number
  #bytes = 0

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes
  }

  get bytes(): number {
    return this.#bytes
  }

  get isFull(): boolean {
    return this.#bytes >= this.#limitBytes
  }

  /** @param bytes negative once they are persisted or abandoned. */
  add(bytes: number): void {
    this.#bytes += bytes
  }
}
