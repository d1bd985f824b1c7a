/**
 * An in-memory key-value store with LevelDB's failure modes. Unsynced writes may be lost in a crash, and writes can be
 * made to fail or stall.
 *
 * It keeps the state that readers see, the durable state, and a journal of the batches that are not yet durable. A
 * crash keeps a prefix of the journal, as with a write-ahead log. A failed append leaves a torn record in the journal:
 * later writes are acknowledged and readable, but are lost when the store is next opened. After a failed sync, all
 * later writes are rejected. {@link MemoryStore.reopen} clears both conditions. Deterministic: no clock, no randomness.
 */
import { type KeyRange, type PersistentStore, StoreError, type StoreOperation } from '../../storage/key-value-store.ts'

/** A step at which a failure can be injected. */
export type StoreStep = 'append' | 'sync' | 'reopen' | 'read'

export class MemoryStore implements PersistentStore {
  readonly #visible: Map<string, Buffer>
  readonly #durable: Map<string, Buffer>
  /** Batches that are not durable, oldest first; the first one has the serial number `#journalStart`. */
  #journal: (readonly StoreOperation[])[] = []
  #journalStart = 0
  /** An append has failed, so later batches are lost when the store is next opened. */
  #isTorn = false
  /** A sync has failed, so all further batches are rejected. */
  #isRejecting = false
  #closed = false
  /** Called at each step. Return true to make the step fail. */
  shouldFail: (step: StoreStep) => boolean = () => false
  /** The fraction of unsynced batches that survives a failed sync, 0 to 1. */
  keptFractionAfterFailedSync: () => number = () => 1
  /**
   * Simulates latency. A batch waits for the returned promise; null means no delay. For a dead process, the promise
   * never resolves.
   */
  injectLatency: ((sync: boolean) => Promise<void> | null) | null = null
  /** Number of batches that were written with a successful sync. */
  syncCount = 0
  /** Number of batches written, with or without a sync. */
  batchCount = 0

  constructor(durable: ReadonlyMap<string, Buffer> = new Map()) {
    this.#durable = new Map(durable)
    this.#visible = new Map(durable)
  }

  /** Makes all further appends, syncs and reopens fail, as on a broken disk. Reads still succeed. */
  failWrites(): void {
    this.shouldFail = (step) => step !== 'read'
  }

  /**
   * Returns the store as it is after a power loss. This instance then rejects every operation.
   *
   * @param keptFraction the fraction of unsynced batches that survives, 0 to 1.
   */
  crash(keptFraction = 0): MemoryStore {
    this.#closed = true
    const next = new MemoryStore(this.#durable)
    for (const operations of this.#journal.slice(0, Math.round(keptFraction * this.#journal.length))) {
      applyTo(next.#durable, operations)
      applyTo(next.#visible, operations)
    }
    return next
  }

  /** Returns the store as it is after a process crash: the whole journal survives, still unsynced. */
  kill(): MemoryStore {
    this.#closed = true
    const next = this.durableCopy()
    next.#journal = [...this.#journal]
    for (const operations of next.#journal) applyTo(next.#visible, operations)
    return next
  }

  /** Returns a new store that holds only the durable state. */
  durableCopy(): MemoryStore {
    return new MemoryStore(this.#durable)
  }

  /** The rows that would survive a power loss. */
  get durableRows(): ReadonlyMap<string, Buffer> {
    return this.#durable
  }

  /** Returns the durable value of a key, ignoring unsynced writes. */
  durableValue(key: string): Buffer | null {
    return this.#durable.get(key) ?? null
  }

  async get(key: string): Promise<Buffer | null> {
    this.#assertOpen()
    if (this.shouldFail('read')) throw failure('this store cannot be read')
    return this.#visible.get(key) ?? null
  }

  getMany(keys: readonly string[]): Promise<(Buffer | null)[]> {
    return Promise.all(keys.map((key) => this.get(key)))
  }

  async setAside(): Promise<void> {
    this.#journalStart += this.#journal.splice(0).length
    this.#visible.clear()
    this.#durable.clear()
  }

  async batch(operations: readonly StoreOperation[], options: { readonly sync: boolean }): Promise<void> {
    this.#assertOpen()
    if (this.#isRejecting) throw failure('a sync of this store has failed')
    if (this.shouldFail('append')) {
      this.#isTorn = true
      throw failure('an append to this store has failed')
    }
    const copiedOperations = operations.map((operation) =>
      operation.kind === 'put' ? { ...operation, value: Buffer.from(operation.value) } : operation,
    )
    applyTo(this.#visible, copiedOperations)
    const isJournaled = !this.#isTorn
    if (isJournaled) this.#journal.push(copiedOperations)
    const serial = this.#journalStart + this.#journal.length
    this.batchCount++
    await (this.injectLatency?.(options.sync) ?? null)
    if (!options.sync) return
    this.#assertOpen()
    if (this.shouldFail('sync')) {
      this.#isRejecting = true
      throw failure('a sync of this store has failed')
    }
    this.syncCount++
    if (isJournaled) this.#makeDurable(serial)
  }

  async compact(): Promise<void> {}

  async *iterate(range: KeyRange): AsyncGenerator<readonly [string, Buffer]> {
    this.#assertOpen()
    if (this.shouldFail('read')) throw failure('this store cannot be read')
    const keys = [...this.#visible.keys()].filter((key) => key >= range.from && key < range.to).sort()
    const rows = keys.map((key) => [key, this.#visible.get(key)!] as const)
    yield* rows
  }

  async reopen(): Promise<void> {
    this.#assertOpen()
    await (this.injectLatency?.(true) ?? null)
    this.#assertOpen()
    if (this.shouldFail('reopen')) throw failure('this store cannot be reopened')
    if (this.#isRejecting) this.#journal.length = Math.round(this.keptFractionAfterFailedSync() * this.#journal.length)
    this.#isTorn = false
    this.#isRejecting = false
    this.#makeDurable(Number.POSITIVE_INFINITY)
    this.#visible.clear()
    for (const [key, value] of this.#durable) this.#visible.set(key, value)
  }

  async close(): Promise<void> {
    this.#closed = true
    this.#makeDurable(Number.POSITIVE_INFINITY)
  }

  /** Makes the batches with serial numbers below `serial` durable. */
  #makeDurable(serial: number): void {
    const synced = this.#journal.splice(0, Math.max(0, serial - this.#journalStart))
    this.#journalStart += synced.length
    for (const operations of synced) applyTo(this.#durable, operations)
  }

  #assertOpen(): void {
    if (this.#closed) throw failure('this store is closed', false)
  }
}

function applyTo(rows: Map<string, Buffer>, operations: readonly StoreOperation[]): void {
  for (const operation of operations) {
    if (operation.kind === 'put') rows.set(operation.key, operation.value)
    else rows.delete(operation.key)
  }
}

function failure(message: string, retriable = true): StoreError {
  return new StoreError('STORE_FAILED', message, { path: 'memory', hint: 'A test injected this failure.', retriable })
}
