/**
 * A lock on a backup in a bucket, without conditional writes.
 *
 * A run PUTs a lease object of its own, and then lists all of them. Of two concurrent runs at least one sees the other,
 * and gives up. A lease that is too old, by the store's clock, is deleted by the next run. Each renewal writes a new key
 * and checks that the previous one still exists, so a run always notices that it was replaced.
 *
 * The store does not enforce the lock: a run that stalls for a whole lease between a renewal and its next request can
 * still overwrite the manifest of its successor.
 */
import { randomBytes } from 'node:crypto'
import { deleteKeys, type ListedObject, listObjects, type ObjectStore } from '@stratalog/bucket'
import type { NODE_PROCESSES } from '@stratalog/consumer/output'
import { isStratalogError, StratalogError } from '@stratalog/proto'

type Processes = typeof NODE_PROCESSES
type Owner = Processes['self']

export const LEASES_PREFIX = '_leases/'
/** Longer than the store retries a request, so that a lease covers the write that follows its renewal. */
export const LEASE_MS: number = 5 * 60_000
const RENEWAL_INTERVAL_MS = 30_000
/** A run exits after this time even if the store has not deleted its lease. */
const RELEASE_TIMEOUT_MS = 5_000

export class BucketLease {
  readonly #store: ObjectStore
  readonly #processes: Processes
  /** The common beginning of this run's keys. */
  readonly #keyPrefix = `${LEASES_PREFIX}${randomBytes(8).toString('hex')}-`
  #sequence = 0
  /** The key of the last successful renewal. */
  #currentKey = ''
  /** This run's keys that may exist. */
  readonly #writtenKeys = new Set<string>()
  #lostError: StratalogError | null = null
  #renewal: Promise<void> | null = null
  #timer: NodeJS.Timeout | undefined

  private constructor(store: ObjectStore, processes: Processes) {
    this.#store = store
    this.#processes = processes
  }

  /** Takes the lease, and renews it until it is released. Errors: OUTPUT_IN_USE; the store's errors. */
  static async acquire(store: ObjectStore, processes: Processes): Promise<BucketLease> {
    const lease = new BucketLease(store, processes)
    try {
      await lease.#acquire()
    } catch (error) {
      await lease.release()
      throw error
    }
    // A failure is not reported here, because the renewal before the next manifest write repeats it.
    lease.#timer = setInterval(() => lease.verify().catch(() => undefined), RENEWAL_INTERVAL_MS).unref()
    return lease
  }

  /** Renews the lease. Errors: OUTPUT_IN_USE if another run has taken it; the store's errors. */
  async verify(): Promise<void> {
    // A renewal in flight may have begun long ago, so its success proves nothing about the present.
    while (this.#renewal !== null) await this.#renewal.catch(() => undefined)
    this.#renewal = this.#renew().finally(() => {
      this.#renewal = null
    })
    await this.#renewal
  }

  /** Never rejects: a lease that cannot be deleted expires. */
  async release(): Promise<void> {
    clearInterval(this.#timer)
    this.#lostError ??= this.#takenOverError()
    const deleteAll = async (): Promise<void> => {
      await this.#renewal?.catch(() => undefined)
      await deleteKeys(this.#store, [...this.#writtenKeys], {})
    }
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, RELEASE_TIMEOUT_MS)
      const finish = (): void => {
        clearTimeout(timer)
        resolve()
      }
      deleteAll().then(finish, finish)
    })
  }

  async #acquire(): Promise<void> {
    const { written, others } = await this.#writeAndList()
    for (const { key, modifiedMs } of others) {
      const remainingMs = modifiedMs + LEASE_MS - written.modifiedMs
      if (remainingMs <= 0) continue
      const owner = await this.#readOwner(key)
      const hasExited = owner?.host === this.#processes.self.host && !this.#processes.isAlive(owner)
      if (!hasExited) throw this.#inUseError(owner, remainingMs)
    }
    await deleteKeys(
      this.#store,
      others.map(({ key }) => key),
      {},
    )
    this.#currentKey = written.key
  }

  async #renew(): Promise<void> {
    if (this.#lostError !== null) throw this.#lostError
    const { written, own, others } = await this.#writeAndList()
    const previous = own.find(({ key }) => key === this.#currentKey)
    // While the previous lease was valid, any other run has seen it and is about to give up.
    if (previous === undefined || (others.length > 0 && written.modifiedMs - previous.modifiedMs >= LEASE_MS)) {
      this.#lostError = this.#takenOverError()
      throw this.#lostError
    }
    this.#currentKey = written.key
    for (const { key } of own.filter((each) => each !== written)) {
      await this.#store.delete(key)
      this.#writtenKeys.delete(key)
    }
  }

  /** Writes a new lease object, and lists the lease objects of this run and of others. */
  async #writeAndList(): Promise<{ written: ListedObject; own: ListedObject[]; others: ListedObject[] }> {
    const key = `${this.#keyPrefix}${String(this.#sequence++).padStart(8, '0')}.json`
    this.#writtenKeys.add(key)
    await this.#store.put(key, Buffer.from(`${JSON.stringify(this.#processes.self)}\n`))
    const objects = await Array.fromAsync(listObjects(this.#store, LEASES_PREFIX))
    const { own = [], others = [] } = Object.groupBy(objects, (each) =>
      each.key.startsWith(this.#keyPrefix) ? 'own' : 'others',
    )
    const written = own.find((object) => object.key === key)
    if (written !== undefined) return { written, own, others }
    const message = `${this.#store.url} cannot be locked, because a listing lacks ${key}, which was just written`
    const hint = 'Check that no other run writes this backup, and test the store with `stratalog bucket check`.'
    throw this.#error('OUTPUT_FAILED', message, hint)
  }

  /** @returns null if the object is invalid, or if its owner has just replaced or released it. */
  async #readOwner(key: string): Promise<Owner | null> {
    try {
      const owner = JSON.parse(String(await this.#store.get(key))) as Owner | null
      return owner !== null && Number.isSafeInteger(owner.pid) && owner.pid > 0 ? owner : null
    } catch (error) {
      if (error instanceof SyntaxError || isStratalogError(error, 'OBJECT_NOT_FOUND')) return null
      throw error
    }
  }

  #inUseError(owner: Owner | null, remainingMs: number): StratalogError {
    const writer = owner === null ? 'another run' : `process ${owner.pid} on ${owner.host}`
    const hint = `Wait for that run to end. If it was killed, its lease expires in ${Math.ceil(remainingMs / 1000)} s.`
    return this.#error('OUTPUT_IN_USE', `${this.#store.url} is being written by ${writer}`, hint)
  }

  #takenOverError(): StratalogError {
    const hint = 'Run the command again when the other run has ended.'
    return this.#error('OUTPUT_IN_USE', `another run has taken over the lease on ${this.#store.url}`, hint)
  }

  #error(code: 'OUTPUT_IN_USE' | 'OUTPUT_FAILED', message: string, hint: string): StratalogError {
    return new StratalogError(code, message, { hint, metadata: { path: this.#store.url } })
  }
}
