/**
 * A simulation of the upload protocol alone, without brokers. Deposed leaders keep writing and sweeping, and requests
 * take effect in any order, late or never. It reaches interleavings that are too rare in whole clusters.
 */
import { InvariantViolation, Random } from '@stratalog/broker/simulation'
import { directAccess, type ObjectStore, readCurrentManifest, walkObjects } from '@stratalog/bucket'
import { FakeLeader, KEEP_ALL, MemoryStore } from '@stratalog/bucket/testing'
import { isStratalogError, StratalogError } from '@stratalog/proto'

const STEP_COUNT = 400
const STEP_MS = 100
/** Older leaders have stopped. */
const ACTIVE_LEADERS_MAX = 3

class Leader extends FakeLeader {
  isInRound = false

  override async confirmLeadership(): Promise<void> {
    if (!this.isLeading) throw new StratalogError('NOT_LEADER_OR_FOLLOWER')
  }
}

/** @returns the violation that ended the run, if any, and the number of keys that were swept. */
export async function simulateWriters(
  seed: number,
): Promise<{ readonly violation: InvariantViolation | null; readonly sweptCount: number }> {
  const simulation = new WriterSimulation(seed)
  const violation = await simulation.run()
  return { violation, sweptCount: simulation.sweptCount }
}

class WriterSimulation {
  sweptCount = 0
  readonly #random: Random
  readonly #deleteDelayMs: number
  /** The fractions of requests that fail. */
  readonly #failureRates: { readonly read: number; readonly write: number }
  readonly #electionRate: number
  /** The fraction of rounds after which a leader trims. Only an untrimmed log replaces small objects. */
  readonly #trimRate: number
  readonly #store = new MemoryStore({ nowMs: () => this.#nowMs })
  readonly #written = new Map<string, Buffer>()
  /** The effects and responses of requests in flight. */
  readonly #events: (() => void)[] = []
  /** Writes whose request has already failed. */
  readonly #lateWrites: (() => void)[] = []
  readonly #leaders: Leader[] = []
  #nowMs = 0
  /** The greatest offset up to which a leader has removed its log. */
  #trimmedEnd = 0
  #hasChanged = false
  #violation: InvariantViolation | null = null

  constructor(seed: number) {
    const random = new Random(seed)
    this.#random = random
    this.#deleteDelayMs = random.pick([0, 500])
    this.#failureRates = { read: random.pick([0, 0.05, 0.25]), write: random.pick([0.05, 0.25]) }
    this.#electionRate = random.pick([0.005, 0.04])
    this.#trimRate = random.pick([0, 0.5])
  }

  async run(): Promise<InvariantViolation | null> {
    this.#elect()
    for (let step = 0; step < STEP_COUNT && this.#violation === null; step++) {
      this.#nowMs += STEP_MS
      this.#step()
      await new Promise(setImmediate)
      if (this.#hasChanged) await this.#checkCurrentManifest().catch((error: unknown) => this.#onError(error, true))
      this.#hasChanged = false
    }
    return this.#violation
  }

  #step(): void {
    const random = this.#random
    const runAny = (events: (() => void)[]): void => events.splice(random.below(events.length), 1)[0]!()
    if (random.chance(this.#electionRate)) this.#elect()
    else if (random.chance(0.08)) this.#leaders.at(-1)!.append(random.pick([1, 1, 3, 6]))
    else if (this.#lateWrites.length > 0 && random.chance(0.05)) runAny(this.#lateWrites)
    else if (this.#events.length > 0 && random.chance(0.8)) runAny(this.#events)
    else this.#runRound(random.pick(this.#leaders.slice(-ACTIVE_LEADERS_MAX))).catch((error) => this.#onError(error))
  }

  /** The new leader has the whole committed log, but may have an older pointer and local start. */
  #elect(): void {
    const leader = new Leader(this.#connect())
    const previous = this.#leaders.at(-1)
    if (previous !== undefined) {
      const { pointer, localStartOffset } = this.#random.pick(this.#leaders.slice(-ACTIVE_LEADERS_MAX))
      const { leaderEpoch, logEndOffset } = previous
      previous.isLeading = false
      leader.batches.push(...previous.batches)
      Object.assign(leader, { pointer, localStartOffset, leaderEpoch, logEndOffset })
      leader.elect()
    }
    this.#leaders.push(leader)
  }

  async #runRound(leader: Leader): Promise<void> {
    if (leader.isInRound) return
    const random = this.#random
    const sweeps = random.chance(0.5)
    leader.nowMs = this.#nowMs
    leader.isInRound = true
    const { pointer, manifest } = await leader.writer
      .runRound({ ...KEEP_ALL, mode: random.chance(0.7) ? 'copy' : 'keep' }, sweeps)
      .finally(() => {
        leader.isInRound = false
      })
    leader.pointer = pointer
    if (random.chance(this.#trimRate)) {
      leader.localStartOffset = pointer.endOffset
      this.#trimmedEnd = Math.max(this.#trimmedEnd, pointer.endOffset)
      this.#hasChanged = true
    }
    if (sweeps) leader.pointer = (await leader.writer.sweep(manifest, this.#deleteDelayMs)).pointer
  }

  #connect(): ObjectStore {
    const store = this.#store
    return {
      url: store.url,
      put: (key, body) => {
        if (this.#written.get(key)?.equals(body) === false) {
          this.#violation ??= new InvariantViolation('key-immutable', `${key} is written with two contents`)
        }
        this.#written.set(key, body)
        return this.#request(true, () => store.put(key, body))
      },
      get: (key, options) => this.#request(false, () => store.get(key, options)),
      list: (prefix, options) => this.#request(false, () => store.list(prefix, options)),
      delete: (key) => {
        this.sweptCount++
        return this.#request(true, () => store.delete(key))
      },
      close: () => store.close(),
    }
  }

  #request<Result>(isWrite: boolean, execute: () => Promise<Result>): Promise<Result> {
    const takeEffect = (): Promise<Result> => {
      this.#hasChanged ||= isWrite
      return execute()
    }
    return new Promise((resolve, reject) => {
      this.#events.push(() => {
        if (!this.#random.chance(this.#failureRates[isWrite ? 'write' : 'read'])) {
          takeEffect().then(resolve, reject)
          return
        }
        const fate = isWrite ? this.#random.pick(['dropped', 'applied', 'late', 'late']) : 'dropped'
        if (fate === 'applied') void takeEffect()
        else if (fate === 'late') this.#lateWrites.push(() => void takeEffect())
        reject(new StratalogError('BUCKET_UNAVAILABLE'))
      })
    })
  }

  /** Checks that the greatest manifest names only keys that exist, and has every batch that a leader has removed. */
  async #checkCurrentManifest(): Promise<void> {
    const manifest = await readCurrentManifest(this.#store)
    const objects = manifest === null ? [] : walkObjects(manifest, directAccess(this.#store).loadPage)
    let bytes = 0
    for await (const { key } of objects) bytes += (await this.#store.get(key)).length
    const { chunks } = await this.#leaders.at(-1)!.read(0, Math.max(this.#trimmedEnd, manifest?.endOffset ?? 0))
    const expectedBytes = chunks.reduce((sum, { length }) => sum + length, 0)
    if (bytes === expectedBytes) return
    const detail = `manifest ${manifest?.stamp} has ${bytes} of ${expectedBytes} bytes, and a log starts at ${this.#trimmedEnd}`
    this.#violation ??= new InvariantViolation('history-kept', detail)
  }

  /** @param isViolation whether even an error of the store is unexpected. */
  #onError(error: unknown, isViolation = false): void {
    if (!isStratalogError(error)) this.#violation ??= new InvariantViolation('core-invariant', String(error))
    else if (isViolation) this.#violation ??= new InvariantViolation('manifest-complete', error.message)
  }
}
