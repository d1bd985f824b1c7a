/** A broker's index store. It outlives the process, but is slow, fails, and may have lost any rows when it is opened. */
import type { Random } from 'raft-ts/testing'
import type { KeyIndexSettings } from '../../../keys/key-indexes.ts'
import type { KeyIndexStore } from '../../../storage/key-index-storage.ts'
import { StoreError, type StoreOperation } from '../../../storage/key-value-store.ts'
import { MemoryBudget } from '../../../storage/memory-budget.ts'
import { MemoryStore } from '../../../storage/memory-store.ts'
import type { SimProcess } from '../sim-process.ts'
import type { KeyCoverage, KeySimOptions } from './key-options.ts'

type Write = readonly StoreOperation[]

export class SimIndexStorage {
  isHealed = false
  readonly #options: KeySimOptions
  readonly #random: Random
  readonly #coverage: KeyCoverage
  /** All writes since the store was created. None is synced. */
  #writes: Write[] = []

  constructor(options: KeySimOptions, random: Random, coverage: KeyCoverage) {
    this.#options = options
    this.#random = random
    this.#coverage = coverage
  }

  settingsFor(process: SimProcess): KeyIndexSettings {
    const { cacheBytes, garbageBytesMin } = this.#options
    const storage = {
      exists: (): boolean => this.#writes.length > 0,
      open: (): Promise<KeyIndexStore> => this.#open(process),
      openScratch: async () => null,
      remove: async (): Promise<void> => {
        this.#writes = []
      },
    }
    return { storage, cacheBytes, garbageBytesMin }
  }

  async #open(process: SimProcess): Promise<KeyIndexStore> {
    const surviving = this.#survivingWrites()
    if (surviving.flat().length < this.#writes.flat().length) this.#coverage.corruptStores++
    this.#writes = surviving
    const rows = new MemoryStore(new MemoryBudget(2 ** 30))
    await rows.batch(surviving.flat())
    const call = async <Result>(run: () => Promise<Result>): Promise<Result> => {
      await this.#delayOrFail(process)
      const result = await run()
      await this.#delayOrFail(process)
      return result
    }
    return {
      getMany: (keys) => call(() => rows.getMany(keys)),
      batch: (operations) =>
        call(() => {
          surviving.push(operations)
          return rows.batch(operations)
        }),
      async *iterate(range) {
        yield* await call(async () => {
          const snapshot: (readonly [string, Buffer])[] = []
          for await (const row of rows.iterate(range)) snapshot.push(row)
          return snapshot
        })
      },
      close: () => process.sleep(1),
    }
  }

  #survivingWrites(): Write[] {
    const random = this.#random
    const writes = this.#writes
    switch (random.pick(['nothing', 'last-writes', 'some-writes', 'some-rows', 'everything'] as const)) {
      case 'nothing':
        return writes
      case 'last-writes':
        return writes.slice(0, -random.between(1, 10))
      case 'some-writes':
        return writes.filter(() => random.chance(0.7))
      case 'some-rows':
        return writes.map((write) => write.filter(() => random.chance(0.7)))
      case 'everything':
        return []
    }
  }

  /** Simulates one half of a call, so that a write that fails may have taken effect. */
  async #delayOrFail(process: SimProcess): Promise<void> {
    const random = this.#random
    const { storeMsMax, storeFailureRate } = this.#options
    await process.sleep(random.between(0, storeMsMax >> 1))
    if (this.isHealed || !random.chance(storeFailureRate / 2)) return
    const code = random.pick(['STORE_FAILED', 'STORE_VALUE_CORRUPT'] as const)
    throw new StoreError(code, 'a simulated failure', { path: 'key-index', hint: '' })
  }
}
