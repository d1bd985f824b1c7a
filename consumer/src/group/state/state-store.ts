/**
 * The state of a partition in memory. Values are kept serialized, so a handler reads the same value before and after a
 * restore, and cannot change one by accident.
 */
import { isUtf8 } from 'node:buffer'
import type { Bytes, Serde } from '@stratalog/client'
import { messageOf, StratalogError } from '@stratalog/proto'

/** A map whose keys are text: strings, or bytes in UTF-8, such as a record's key. A null key is an error. */
export interface State<S> extends Iterable<[string, S]> {
  /** Returns a copy, so a changed value must be set again. */
  get(key: Bytes | null): S | undefined
  has(key: Bytes | null): boolean
  set(key: Bytes | null, value: S): void
  delete(key: Bytes | null): void
}

/** The new values by key; null = deleted. */
export type Writes = Map<string, Bytes | null>

/** The entries of one window, or all entries of a partition without windows. */
export interface Scope {
  /** Precedes each key in the state topic. */
  readonly prefix: string
  readonly entries: Map<string, Bytes>
}

const ENTRY_OVERHEAD_BYTES = 100
/** An entry must fit into a batch of a topic with the default `max.message.bytes`. */
const ENTRY_BYTES_MAX = 1_000_000
/** The most entries that V8 keeps in a Map. */
const ENTRY_COUNT_MAX = 2 ** 24

export function entryBytes(key: string, value: Bytes | null | undefined): number {
  return value === null || value === undefined ? 0 : ENTRY_OVERHEAD_BYTES + key.length + value.length
}

/** Accounts for the state of all partitions of a run. */
export class StateMemory {
  readonly bytesMax: number
  #bytes = 0

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax
  }

  /** Applies all writes, or none. Errors: STATE_TOO_LARGE. */
  apply({ entries }: Scope, writes: Writes): void {
    let bytes = this.#bytes
    for (const [key, value] of writes) bytes += entryBytes(key, value) - entryBytes(key, entries.get(key))
    if (entries.size + writes.size > ENTRY_COUNT_MAX)
      throw new StratalogError('STATE_TOO_LARGE', `the state of a partition exceeds ${ENTRY_COUNT_MAX} keys`)
    this.#resize(bytes)
    for (const [key, value] of writes) {
      if (value === null) entries.delete(key)
      else entries.set(key, value)
    }
  }

  /** Takes over the entries of another account. Errors: STATE_TOO_LARGE. */
  adopt(other: StateMemory): void {
    this.#resize(this.#bytes + other.#bytes)
  }

  #resize(bytes: number): void {
    if (bytes > this.bytesMax)
      throw new StratalogError('STATE_TOO_LARGE', `the state of this member exceeds state.bytesMax (${this.bytesMax})`)
    this.#bytes = bytes
  }

  release({ entries }: Scope): void {
    for (const [key, value] of entries) this.#bytes -= entryBytes(key, value)
  }
}

/** The state as one call of a handler sees it. Its writes take effect only if the call succeeds. */
export class StateView implements State<unknown> {
  writes: Writes | null = null
  isOpen = true
  readonly scope: Scope
  readonly #serde: Serde<unknown>
  readonly #topic: string

  constructor(scope: Scope, { serde, topic }: { readonly serde: Serde<unknown>; readonly topic: string }) {
    this.scope = scope
    this.#serde = serde
    this.#topic = topic
  }

  get(key: Bytes | null): unknown {
    const stored = this.#find(this.#textOf(key))
    if (stored === null) return undefined
    try {
      return this.#serde.deserialize(Buffer.from(stored as string), this.#topic)
    } catch (cause) {
      // Not SERIALIZATION_FAILED, which would blame the record.
      const text = `the state of key ${key} cannot be deserialized: ${messageOf(cause)}`
      throw new StratalogError('STATE_MISMATCH', text, {
        cause,
        hint: 'Use a state.serde that reads the stored values.',
      })
    }
  }

  has(key: Bytes | null): boolean {
    return this.#find(this.#textOf(key)) !== null
  }

  set(key: Bytes | null, value: unknown): void {
    const text = this.#textOf(key)
    let stored: Bytes | null
    try {
      stored = this.#serde.serialize(value, this.#topic)
      if (typeof stored !== 'string') stored = Buffer.from(stored!)
    } catch (cause) {
      const hint = 'Set a value that state.serde can write, or call state.delete.'
      throw new StratalogError('SERIALIZATION_FAILED', `the state of key ${text}: ${messageOf(cause)}`, { cause, hint })
    }
    const mayBeLarge = 3 * (text.length + stored.length) > ENTRY_BYTES_MAX
    if (mayBeLarge && Buffer.byteLength(text) + Buffer.byteLength(stored) > ENTRY_BYTES_MAX) {
      const message = `a key of the state and its value have more than ${ENTRY_BYTES_MAX} bytes`
      throw new StratalogError('MESSAGE_TOO_LARGE', message, { hint: 'Split the value over several keys.' })
    }
    this.writes ??= new Map()
    this.writes.set(text, stored)
  }

  delete(key: Bytes | null): void {
    const text = this.#textOf(key)
    if (this.#find(text) === null) return
    this.writes ??= new Map()
    this.writes.set(text, null)
  }

  *[Symbol.iterator](): Generator<[string, unknown], void, undefined> {
    const { entries } = this.scope
    const added = [...(this.writes?.keys() ?? [])].filter((key) => !entries.has(key))
    for (const keys of [entries.keys(), added]) for (const key of keys) if (this.has(key)) yield [key, this.get(key)]
  }

  #find(key: string): Bytes | null {
    const written = this.writes?.get(key)
    return written === undefined ? (this.scope.entries.get(key) ?? null) : written
  }

  #textOf(key: Bytes | null): string {
    if (!this.isOpen) {
      const hint = 'Use the state before the handler returns.'
      throw new StratalogError('INVALID_REQUEST', 'the state was used after the handler had ended', { hint })
    }
    if (typeof key === 'string' && key.isWellFormed()) return key
    if (key instanceof Uint8Array) {
      const text = Buffer.prototype.toString.call(key) as string
      if (!text.includes('\ufffd') || isUtf8(key)) return text
    }
    const found =
      typeof key === 'string' || key instanceof Uint8Array
        ? 'not valid Unicode'
        : key === null
          ? 'null'
          : `a ${typeof key}`
    const hint =
      "Skip records without a key, and convert other keys to text, as with String(key) or key.toString('hex')."
    throw new StratalogError('INVALID_RECORD', `a key of the state must be text, but is ${found}`, { hint })
  }
}
