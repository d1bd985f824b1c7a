/**
 * One direction of a proxied connection: passes bytes from one socket to the other according to the link's rule,
 * which specifies the injected delays, stalls and failures.
 *
 * Preserves byte order. Stops reading while more than 1 MiB is buffered, like a full TCP window.
 */
import type { Socket } from 'node:net'
import type { LinkRule } from './link-rules.ts'

const BUFFERED_BYTES_MAX = 1024 * 1024

interface Chunk {
  readonly bytes: Buffer
  readonly dueMs: number
}

export class LinkPump {
  readonly #from: Socket
  readonly #to: Socket
  readonly #rule: () => LinkRule
  readonly #buffered: Chunk[] = []
  #bufferedBytes = 0
  #timer: NodeJS.Timeout | null = null
  #isEnded = false

  constructor(from: Socket, to: Socket, rule: () => LinkRule) {
    this.#from = from
    this.#to = to
    this.#rule = rule
    from.on('data', (bytes: Buffer) => this.enqueue(bytes))
    from.on('end', () => this.#end())
    from.on('close', () => this.#end())
    from.on('error', () => this.#end())
    to.on('drain', () => this.forwardDue())
  }

  enqueue(bytes: Buffer): void {
    const rule = this.#rule()
    if (happensWithProbability(rule.resetChance)) {
      this.#from.destroy()
      this.#to.destroy()
      return
    }
    const stallMs = happensWithProbability(rule.stallChance) ? (rule.stallMs ?? 0) : 0
    const delayMs = (rule.delayMs ?? 0) + Math.random() * (rule.jitterMs ?? 0) + stallMs
    const dueMs = Math.max(performance.now() + delayMs, this.#buffered.at(-1)?.dueMs ?? 0)
    this.#buffered.push({ bytes, dueMs })
    this.#bufferedBytes += bytes.length
    if (this.#bufferedBytes > BUFFERED_BYTES_MAX) this.#from.pause()
    this.forwardDue()
  }

  /** Forwards the data that is due. Call it when the rule has changed. */
  forwardDue(): void {
    const rule = this.#rule()
    if (rule.isRefused === true) {
      this.#from.destroy()
      this.#to.destroy()
      return
    }
    if (rule.isCut === true) return
    const nowMs = performance.now()
    while (this.#buffered.length > 0 && this.#buffered[0]!.dueMs <= nowMs && !this.#to.writableNeedDrain) {
      const { bytes } = this.#buffered.shift()!
      this.#bufferedBytes -= bytes.length
      if (this.#to.writable) this.#to.write(bytes)
    }
    if (this.#bufferedBytes <= BUFFERED_BYTES_MAX && !this.#isEnded) this.#from.resume()
    const next = this.#buffered[0]
    if (next === undefined) {
      // Forward the close only after all bytes, and never over a link that is cut.
      if (this.#isEnded) this.#to.destroy()
    } else if (next.dueMs > nowMs && this.#timer === null) {
      this.#timer = setTimeout(
        () => {
          this.#timer = null
          this.forwardDue()
        },
        Math.ceil(next.dueMs - nowMs),
      )
    }
  }

  #end(): void {
    if (this.#isEnded) return
    this.#isEnded = true
    this.forwardDue()
  }
}

function happensWithProbability(probability: number | undefined): boolean {
  return probability !== undefined && Math.random() < probability
}
