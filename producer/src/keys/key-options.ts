/** The arguments and results of a key store, and their validation. */
import { inspect } from 'node:util'
import { type CallOptions, type Deserialize, type Durability, invalidOption, type Serialize } from '@stratalog/client'
import { checkOptions, type KeyVersion, type OptionNames, StratalogError, unitHint } from '@stratalog/proto'
import type { RecordHeader } from '@stratalog/proto/records'
import type { RecordHeaders } from '../record.ts'

export interface KeyStoreOptions<K, In, Out> {
  /** By default, a string or `Uint8Array` is used unchanged. Two keys are the same if their bytes are. */
  readonly keySerde?: Serialize<K>
  /** By default, values are written like keys, and read as Buffers. */
  readonly valueSerde?: Serialize<In> & Deserialize<Out>
}

export interface KeyRecord<V> {
  /** The record's offset. */
  readonly version: number
  readonly value: V
  readonly headers: readonly RecordHeader[]
  /** In ms since 1970. */
  readonly timestamp: number
  readonly partition: number
}

export interface NewKeyRecord<V> {
  /** null is a tombstone, which makes the key absent. */
  readonly value: V | null
  readonly headers?: RecordHeaders | undefined
  /** In ms since 1970; default: the broker's time. */
  readonly timestamp?: number | undefined
}

export interface HistoryOptions extends CallOptions {
  /** The first version to return; default 0. */
  readonly fromVersion?: number | undefined
  /**
   * The action if retention or compaction may have removed records from `fromVersion` on: `fail` with
   * OFFSET_OUT_OF_RANGE (the default), `warn` or `ignore`.
   */
  readonly onIncomplete?: 'warn' | 'fail' | 'ignore' | undefined
}

/** Returns the new value: null deletes the key, and undefined leaves it unchanged. It may be called several times. */
export type KeyUpdate<In, Out> = (current: Out | null) => In | null | undefined | PromiseLike<In | null | undefined>

export interface UpdateResult<V> {
  /** The key's value after the update; null if it is absent. */
  readonly value: V | null
  readonly version: KeyVersion
}

export interface AppendOptions extends CallOptions {
  /** The version that the key must have; `present` accepts any. Omit it for an unconditional append. */
  readonly ifVersion?: KeyVersion | 'present'
}

export interface AppendResult {
  /** The key's new version, for the next `ifVersion`. */
  readonly version: KeyVersion
  readonly partition: number
  /** The offset of the first record. The others follow it. */
  readonly baseOffset: number
  readonly durability: Durability
}

export const STORE_OPTIONS: OptionNames<KeyStoreOptions<never, never, never>> = { keySerde: true, valueSerde: true }
export const CALL_OPTIONS: OptionNames<CallOptions> = { signal: true, timeoutMs: true }
export const HISTORY_OPTIONS: OptionNames<HistoryOptions> = { ...CALL_OPTIONS, fromVersion: true, onIncomplete: true }
export const APPEND_OPTIONS: OptionNames<AppendOptions> = { ...CALL_OPTIONS, ifVersion: true }
const RECORD_FIELDS: OptionNames<NewKeyRecord<never>> = { value: true, headers: true, timestamp: true }

/** An undefined `ifVersion` is an error, because `record?.version` would otherwise turn the condition off. */
export function conditionOf(options: AppendOptions): { ifVersion?: number; ifPresent?: boolean } {
  if (!('ifVersion' in options)) return {}
  const { ifVersion } = options
  if (ifVersion === 'absent' || ifVersion === 'present') return { ifPresent: ifVersion === 'present' }
  if (Number.isSafeInteger(ifVersion) && ifVersion! >= 0) return { ifVersion: ifVersion! }
  throw invalidOption('ifVersion', inspect(ifVersion), "a non-negative integer, 'absent' or 'present'")
}

/** Errors: INVALID_RECORD; INVALID_CONFIG for an unknown field. */
export function checkRecords(topic: string, records: readonly NewKeyRecord<unknown>[]): void {
  const fail = (field: string, text: string): never => {
    const hint = 'Pass an array of {value, headers, timestamp}. A tombstone has `value: null`.'
    throw new StratalogError('INVALID_RECORD', text, { topic, hint, metadata: { field } })
  }
  if (!Array.isArray(records) || records.length === 0)
    fail('records', 'records must be an array of at least one record')
  for (const record of records) {
    if (record?.value === undefined) fail('value', 'a record has no value')
    checkOptions('a record', record, RECORD_FIELDS)
    const { timestamp = 1 } = record
    if (!Number.isSafeInteger(timestamp) || timestamp < 1 || unitHint(timestamp) !== null)
      fail('timestamp', `a timestamp is ${timestamp}; it must be a positive integer, in ms since 1970`)
  }
}
