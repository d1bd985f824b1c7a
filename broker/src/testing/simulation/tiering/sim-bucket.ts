/**
 * The bucket of a simulated cluster: a store in memory behind delays and faults.
 *
 * A request takes effect in an event of its own, even if its broker has given up or died by then.
 */
import type { ObjectStore } from '@stratalog/bucket'
import { MemoryStore } from '@stratalog/bucket/testing'
import { StratalogError } from '@stratalog/proto'
import type { Random } from 'raft-ts/testing'
import { START_MS } from '../sim-clock.ts'
import type { SimProcess } from '../sim-process.ts'
import type { World } from '../world.ts'
import type { BucketFaultKind, TieringSimOptions } from './tiering-options.ts'

export interface BucketListener {
  onPutSent(key: string, body: Buffer): void
  onGetSent(key: string): void
  /** Called when the request arrives. */
  rejectsPut(brokerId: number, key: string): boolean
  /** Called when the store has the object. */
  onPut(key: string): void
  /** Called before the store removes the object. */
  onDelete(brokerId: number, key: string): void
}

interface ActiveFault {
  readonly kind: BucketFaultKind
  /** Null for all brokers. */
  readonly brokerId: number | null
  /** The fraction of requests that it affects. */
  readonly rate: number
  readonly untilMs: number
}

/** As for the network. The limits on healing do not allow for hundreds of tiny objects at the usual delay. */
const HEALED_DELAY_MS_MAX = 5
const SLOW_DELAY_MS_MAX = 3000
/** Longer than the delete delay, so that a write can arrive after the sweep that would have removed it. */
const LATE_WRITE_MS_MAX = 8000
const LIST_PAGE_KEYS_MAX = 25

export class SimBucket {
  readonly store: MemoryStore
  listener: BucketListener | null = null
  /** The virtual time by which all requests that were sent so far have taken effect. */
  settledAtMs = 0
  /** The keys of PUTs that took longer than the delete delay to arrive. */
  readonly overdueKeys: Set<string> = new Set()
  readonly #world: World
  readonly #deleteDelayMs: number
  readonly #random: Random
  #delayMaxMs: number
  #faults: ActiveFault[] = []
  /** The virtual time until which the objects of a topic cannot be written, by topic id. */
  readonly #blockedUntilMs = new Map<string, number>()

  constructor(world: World, options: TieringSimOptions) {
    this.#world = world
    this.#deleteDelayMs = options.deleteDelayMs
    this.#random = world.random(141)
    this.#delayMaxMs = options.bucketDelayMaxMs
    this.store = new MemoryStore({ nowMs: () => START_MS + world.now, pageKeysMax: LIST_PAGE_KEYS_MAX })
  }

  /** @param brokerId null for all brokers. */
  inject(kind: BucketFaultKind, brokerId: number | null): void {
    const { now } = this.#world
    const rate = kind === 'bucket-outage' ? 1 : this.#random.pick([0.2, 0.5, 0.9])
    const fault = { kind, brokerId, rate, untilMs: now + this.#random.between(500, 8000) }
    this.#faults = [...this.#faults.filter(({ untilMs }) => untilMs > now), fault]
  }

  /** Fails the uploads of one topic's objects for a while. */
  blockUploads(topicId: string, durationMs: number): void {
    this.#blockedUntilMs.set(topicId, this.#world.now + durationMs)
  }

  heal(): void {
    this.#blockedUntilMs.clear()
    this.#delayMaxMs = Math.min(this.#delayMaxMs, HEALED_DELAY_MS_MAX)
    this.#faults = []
  }

  /** Returns the bucket as one process sees it, without retries. */
  connect(process: SimProcess): ObjectStore {
    const { store } = this
    return {
      url: store.url,
      put: (key, body) => {
        this.listener?.onPutSent(key, body)
        const sentAtMs = this.#world.now
        return this.#request(process, `PUT ${key}`, true, () => {
          if (this.listener?.rejectsPut(process.brokerId, key))
            return Promise.reject(new StratalogError('BUCKET_UNAVAILABLE', `PUT ${key} has failed`))
          if (this.#world.now - sentAtMs > this.#deleteDelayMs) this.overdueKeys.add(key)
          const stored = store.put(key, body)
          this.listener?.onPut(key)
          return stored
        })
      },
      get: async (key, { range } = {}) => {
        this.listener?.onGetSent(key)
        const body = await this.#request(process, `GET ${key}`, false, () => store.get(key, { range }))
        return this.#strikes('bucket-corruption', process) ? this.#corrupted(body) : body
      },
      list: (prefix, options) => this.#request(process, `LIST ${prefix}`, false, () => store.list(prefix, options)),
      delete: (key) =>
        this.#request(process, `DELETE ${key}`, true, () => {
          this.listener?.onDelete(process.brokerId, key)
          return store.delete(key)
        }),
      close: async () => undefined,
    }
  }

  async #request<Result>(
    process: SimProcess,
    description: string,
    isWrite: boolean,
    execute: () => Promise<Result>,
  ): Promise<Result> {
    const world = this.#world
    const random = this.#random
    const isLate = isWrite && this.#strikes('bucket-late-writes', process)
    const isFailing = this.#strikes('bucket-errors', process)
    const isDropped =
      this.#isBlocked(description) || this.#strikes('bucket-outage', process) || (isFailing && random.chance(0.5))
    const arrivalMs = isLate ? random.between(1, LATE_WRITE_MS_MAX) : this.#delayMs(process)
    const responseMs = (isLate ? 0 : arrivalMs) + this.#delayMs(process)
    const hasResponse = !isLate && !isFailing && !isDropped
    let outcome: Promise<Result> | null = null
    if (!isDropped) {
      this.settledAtMs = Math.max(this.settledAtMs, world.now + arrivalMs)
      world.after(arrivalMs, () => {
        world.addTrace(process.brokerId, () => `bucket: ${description}${hasResponse ? '' : ' (no response)'}`)
        world.hash.add(description.length)
        outcome = execute()
        // The error is thrown when the response arrives.
        outcome.catch(() => undefined)
      })
    }
    await process.sleep(responseMs)
    if (hasResponse) return await outcome!
    const code = random.chance(0.2) ? 'BUCKET_REQUEST_REJECTED' : 'BUCKET_UNAVAILABLE'
    throw new StratalogError(code, `${description} has failed`)
  }

  #isBlocked(description: string): boolean {
    const [, topicId = ''] = /^PUT .*\/([0-9a-f]{32})\/.*\.log$/.exec(description) ?? []
    return this.#world.now < (this.#blockedUntilMs.get(topicId) ?? 0)
  }

  #strikes(kind: BucketFaultKind, { brokerId }: SimProcess): boolean {
    return this.#faults.some(
      (fault) =>
        fault.kind === kind &&
        fault.untilMs > this.#world.now &&
        (fault.brokerId ?? brokerId) === brokerId &&
        this.#random.chance(fault.rate),
    )
  }

  #delayMs(process: SimProcess): number {
    return this.#random.between(1, this.#strikes('bucket-slow', process) ? SLOW_DELAY_MS_MAX : this.#delayMaxMs)
  }

  /** Truncates the body, or flips one of its bits. */
  #corrupted(body: Buffer): Buffer {
    const position = this.#random.below(body.length)
    if (this.#random.chance(0.3)) return body.subarray(0, position)
    body[position]! ^= 1 << this.#random.below(8)
    return body
  }
}
