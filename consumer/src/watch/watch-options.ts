/** The options of `watch`, and their validation. */
import { type Bytes, checkedInteger, type Deserialize, invalidOption } from '@stratalog/client'
import { checkOptions, type OptionNames } from '@stratalog/proto'
import type { ConsumerOptions } from '../options.ts'

export interface WatchOptions<K = string, V = Buffer> {
  /** Only the keys whose stored bytes begin with it. The whole topic is still read. */
  readonly prefix?: Bytes | undefined
  /** By default, keys are UTF-8 strings. */
  readonly keySerde?: Deserialize<K> | undefined
  /** By default, values are Buffers. */
  readonly valueSerde?: Deserialize<V> | undefined
  /** The limit on the stored size of the keys and values, plus 200 bytes per key. Default: 256 MiB. */
  readonly bytesMax?: number | undefined
  /**
   * By default the watch fails if moved keys may have old values, and throws instead of omitting a record that it cannot
   * deserialize. `ignore` accepts both.
   */
  readonly onIncomplete?: 'fail' | 'ignore' | undefined
  /** Cancels the load, and later closes the watch. */
  readonly signal?: AbortSignal | undefined
}

export interface WatchSettings<K, V> {
  readonly topic: string
  readonly prefix: Buffer
  readonly bytesMax: number
  readonly allowsIncomplete: boolean
  readonly serdes: ConsumerOptions<K, V>
}

const OPTIONS: OptionNames<WatchOptions> = {
  prefix: true,
  keySerde: true,
  valueSerde: true,
  bytesMax: true,
  onIncomplete: true,
  signal: true,
}
const BYTES = { default: 256 * 1024 * 1024, min: 1, max: Number.MAX_SAFE_INTEGER }
const UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
/** Rejects invalid UTF-8, because replacement characters would merge different keys. */
const TEXT_KEYS: Deserialize<string> = { deserialize: (bytes) => UTF8.decode(bytes) }

/** Errors: INVALID_CONFIG. */
export function resolveWatchOptions<K, V>(topic: string, options: WatchOptions<K, V>): WatchSettings<K, V> {
  if (typeof topic !== 'string' || topic === '') throw invalidOption('topic', topic, 'a name')
  checkOptions('watch', options, OPTIONS)
  const { prefix = '', keySerde = TEXT_KEYS as Deserialize<K>, valueSerde, onIncomplete = 'fail' } = options
  if (typeof prefix !== 'string' && !ArrayBuffer.isView(prefix)) {
    throw invalidOption('prefix', prefix, 'a string or a Uint8Array')
  }
  if (!['fail', 'ignore'].includes(onIncomplete)) throw invalidOption('onIncomplete', onIncomplete, 'fail or ignore')
  const bytesMax = checkedInteger('bytesMax', options.bytesMax, BYTES)
  return {
    topic,
    prefix: Buffer.from(prefix),
    bytesMax,
    allowsIncomplete: onIncomplete === 'ignore',
    serdes: { keySerde, valueSerde },
  }
}
