/** Limits the memory of temporary buffers. Requests are granted in arrival order, so partitions take turns. */

export interface MemoryLease {
  /** Returns the rest to the budget; 0 ends the lease. */
  shrinkTo(bytes: number): void
}

export class MemoryLeases {
  readonly #limitBytes: number
  readonly #waiting: { readonly bytes: number; readonly grant: (lease: MemoryLease) => void }[] = []
  #usedBytes = 0

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes
  }

  get usedBytes(): number {
    return this.#usedBytes
  }

  /** A request above the limit is granted when nothing else is reserved. */
  reserve(bytes: number): Promise<MemoryLease> {
    return new Promise((grant) => {
      this.#waiting.push({ bytes, grant })
      this.#grantWaiting()
    })
  }

  #grantWaiting(): void {
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      if (this.#usedBytes > 0 && this.#usedBytes + next.bytes > this.#limitBytes) return
      this.#waiting.shift()
      next.grant(this.#lease(next.bytes))
    }
  }

  #lease(bytes: number): MemoryLease {
    let heldBytes = bytes
    this.#usedBytes += bytes
    return {
      shrinkTo: (keptBytes) => {
        const freedBytes = Math.max(0, heldBytes - keptBytes)
        heldBytes -= freedBytes
        this.#usedBytes -= freedBytes
        this.#grantWaiting()
      },
    }
  }
}
