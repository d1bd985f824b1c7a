/** The current value of each key of a topic, as far as one pass over its log has come. */
import { StratalogError } from '@stratalog/proto'
import { keyTextIdentity } from '../tables/columns/key-identity.ts'

export interface KeyEntry<K, V> {
  readonly key: K
  /** Null for a tombstone. */
  readonly value: V | null
  /** Set if the key or the value, which is then undefined, could not be deserialized. */
  readonly error: StratalogError | undefined
  readonly partition: number
  readonly offset: number
  readonly timestamp: number
  /** The size of the stored key and value. */
  readonly bytes: number
}

/** Approximates the memory of an entry besides its key and value. */
const ENTRY_OVERHEAD_BYTES = 200

/** Equal keys have the same id, whatever the order of their fields, and with or without those that are null. */
export function keyIdOf(key: unknown): string {
  if (typeof key === 'string') return `"${keyTextIdentity(key)}`
  return JSON.stringify(key, (_name, value: unknown) => {
    if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : `${value}n`
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return value
    const fields = value instanceof Map ? [...value] : Object.entries(value)
    return Object.fromEntries(fields.filter(([, field]) => field !== null).sort(([a], [b]) => (a < b ? -1 : 1)))
  })
}

export class KeyMap<K, V> {
  /** By {@link keyIdOf}. */
  readonly entries: Map<string, KeyEntry<K, V>> = new Map()
  /** Those of the entries, by the same ids. */
  readonly errors: Map<string, StratalogError> = new Map()
  /** Whether a key has had records in two partitions. */
  hasMovedKeys = false
  readonly #topic: string
  readonly #bytesMax: number
  /** By partition. */
  readonly #startOffsets = new Map<number, number>()
  #bytes = 0
  #isLoading = true

  constructor(topic: string, bytesMax: number) {
    this.#topic = topic
    this.#bytesMax = bytesMax
  }

  /**
   * Applies the next record of its partition. Between partitions, the later timestamp wins, and then the higher partition.
   * @returns false if the record is outdated. Errors: INVALID_CONFIG beyond `bytesMax`.
   */
  apply(id: string, entry: KeyEntry<K, V>): boolean {
    const previous = this.entries.get(id)
    if (previous !== undefined && previous.partition !== entry.partition) {
      this.hasMovedKeys = true
      if ((previous.timestamp - entry.timestamp || previous.partition - entry.partition) > 0) return false
    }
    if (previous !== undefined) this.#remove(id, previous)
    // While the partitions load at different speeds, an older record of the key may still follow a tombstone.
    if (entry.value === null && !this.#isLoading) return true
    this.entries.set(id, entry)
    if (entry.error !== undefined) this.errors.set(id, entry.error)
    this.#bytes += entry.bytes + ENTRY_OVERHEAD_BYTES
    if (this.#bytes > this.#bytesMax && this.#isLoading) this.endLoad()
    if (this.#bytes <= this.#bytesMax) return true
    const text = `${this.entries.size} keys of topic ${this.#topic} exceed bytesMax, which is ${this.#bytesMax}`
    const hint =
      'Raise the option bytesMax of watch, or watch a prefix. While it loads, keys that are deleted later count too.'
    throw new StratalogError('INVALID_CONFIG', text, { topic: this.#topic, hint })
  }

  /** Whether {@link expire} has seen a partition without its first records. */
  get lacksFirstRecords(): boolean {
    return this.#startOffsets.size > 0
  }

  /** Stops keeping tombstones. */
  endLoad(): void {
    this.#isLoading = false
    for (const [id, entry] of this.entries) if (entry.value === null) this.#remove(id, entry)
  }

  /** Removes and returns the keys whose last record is below the log start of its partition. */
  expire(
    starts: readonly { readonly partition: number; readonly logStartOffset: number }[],
  ): [string, KeyEntry<K, V>][] {
    const startOf = (partition: number): number => this.#startOffsets.get(partition) ?? 0
    const advanced = starts.filter(({ partition, logStartOffset }) => logStartOffset > startOf(partition))
    if (advanced.length === 0) return []
    for (const { partition, logStartOffset } of advanced) this.#startOffsets.set(partition, logStartOffset)
    const expired = [...this.entries].filter(([, { partition, offset }]) => offset < startOf(partition))
    for (const [id, entry] of expired) this.#remove(id, entry)
    return expired
  }

  #remove(id: string, { bytes }: KeyEntry<K, V>): void {
    this.entries.delete(id)
    this.errors.delete(id)
    this.#bytes -= bytes + ENTRY_OVERHEAD_BYTES
  }
}
