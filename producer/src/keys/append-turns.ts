/** Limits the concurrent appends to one topic, and keeps the producer ids that they borrow. */
import { onAbort } from '@stratalog/client'

export interface Identity {
  readonly producerId: number
  readonly producerEpoch: number
  /** The next sequence, by topic id and partition. */
  readonly sequences: Map<string, number>
}

/** Further appends wait, because a partition tracks a limited number of producers. */
const CONCURRENT_APPENDS_MAX = 256

export class AppendTurns {
  readonly #idleIdentities: Identity[] = []
  readonly #waiting = new Set<() => void>()
  #count = 0

  tryBegin(): boolean {
    if (this.#count >= CONCURRENT_APPENDS_MAX) return false
    this.#count++
    return true
  }

  /** Waits for a turn, after {@link tryBegin} has failed. */
  begin(signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const begin = (): void => {
        this.#waiting.delete(begin)
        resolve()
      }
      this.#waiting.add(begin)
      onAbort(signal, (error) => this.#waiting.delete(begin) && reject(error))
    })
  }

  takeIdentity(): Identity | undefined {
    return this.#idleIdentities.pop()
  }

  /** @param identity undefined if it must not be used again. */
  end(identity: Identity | undefined): void {
    if (identity !== undefined) this.#idleIdentities.push(identity)
    const [next] = this.#waiting
    if (next === undefined) this.#count--
    else next()
  }
}
