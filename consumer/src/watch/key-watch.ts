/** A live map of a topic's keys. See docs/keys.md. */
import {
  backoffDelayMs,
  Client,
  type ClientOptions,
  checkClientOptions,
  createClient,
  delay,
  isStratalogError,
  onAbort,
  RETRY_BACKOFF,
  StratalogError,
  throwIfAborted,
  withAbort,
} from '@stratalog/client'
import { runInBackground } from '@stratalog/client/background'
import { checkOptions, type ErrorName, messageOf } from '@stratalog/proto'
import { ChangeSignal } from '../change-signal.ts'
import { resolveConsumerOptions } from '../options.ts'
import { type KeyEntry, keyIdOf } from './key-map.ts'
import { LogPass } from './log-pass.ts'
import { resolveWatchOptions, type WatchOptions, type WatchSettings } from './watch-options.ts'

export interface KeyChange<K, V> {
  readonly key: K
  /** Null if the key was deleted or has expired. */
  readonly value: V | null
  readonly version: number | 'absent'
}

/** The keys that an iterator has yet to report, with whether it last saw them present. */
type Unreported<K> = Map<string, { readonly key: K; readonly wasPresent: boolean }>

/** How often expired keys and new partitions are looked for. */
const CHECK_INTERVAL_MS = 5000
const RELOAD_ERRORS: ReadonlySet<ErrorName> = new Set(['OFFSET_OUT_OF_RANGE', 'UNKNOWN_TOPIC_ID'] as const)

/**
 * Loads the current value of each key of a topic, and resolves when the map is ready. The map then follows the topic.
 * @param clientOrOptions a shared client, or options for a client that the watch owns and closes.
 * Errors: INVALID_CONFIG, UNKNOWN_TOPIC_OR_PARTITION, INVALID_PARTITIONS, CANCELLED; those of a consumer.
 */
export async function watch<K = string, V = Buffer>(
  clientOrOptions: Client | ClientOptions,
  topic: string,
  options: WatchOptions<K, V> = {},
): Promise<KeyWatch<K, V>> {
  const settings = resolveWatchOptions(topic, options)
  resolveConsumerOptions(settings.serdes)
  throwIfAborted(options.signal)
  const isShared = clientOrOptions instanceof Client
  if (!isShared) checkClientOptions('watch', clientOrOptions, {})
  const client = isShared ? clientOrOptions : createClient(clientOrOptions)
  const ready = Promise.withResolvers<void>()
  const keys = runInBackground(() => new KeyWatch(client, !isShared, settings, options.signal, ready))
  await ready.promise
  return keys
}

/** After `close` or a failure, every method throws, so that an outdated value is not mistaken for a current one. */
export class KeyWatch<K = string, V = Buffer> implements Iterable<[K, V]>, AsyncDisposable {
  readonly #client: Client
  readonly #settings: WatchSettings<K, V>
  readonly #ended = new AbortController()
  readonly #changed = new ChangeSignal()
  readonly #iterators = new Set<Unreported<K>>()
  readonly #running: Promise<void>
  /** The last pass that was loaded. Its map stays visible until the next one is complete. */
  #pass: LogPass<K, V> | null = null
  #caughtUpMs = 0

  /** Use {@link watch}. */
  constructor(
    client: Client,
    ownsClient: boolean,
    settings: WatchSettings<K, V>,
    signal: AbortSignal | undefined,
    ready: { readonly resolve: () => void; readonly reject: (error: unknown) => void },
  ) {
    this.#client = client
    this.#settings = settings
    const stopListening = onAbort(signal, (error) => this.#ended.abort(error))
    const unregister = client.closeFirst(() => this.close())
    this.#running = this.#run(ready.resolve).catch(async (error: unknown) => {
      if (this.#pass !== null && !this.#ended.signal.aborted) this.#warn('has failed', error, 'Start a new watch.')
      this.#ended.abort(error)
      this.#changed.notify()
      stopListening()
      unregister()
      if (ownsClient) await client.close()
      ready.reject(this.#ended.signal.reason)
    })
  }

  /** False while the map is being loaded again, or if it has not caught up with the topic in the last 15 seconds. */
  get isCurrent(): boolean {
    return !this.#pass!.signal.aborted && performance.now() - this.#caughtUpMs < 3 * CHECK_INTERVAL_MS
  }

  get size(): number {
    return this.#readableEntries.size
  }

  get(key: K): V | undefined {
    return readValue(this.#entries.get(keyIdOf(key))) ?? undefined
  }

  has(key: K): boolean {
    return this.#entries.has(keyIdOf(key))
  }

  *[Symbol.iterator](): Generator<[K, V], void, undefined> {
    for (const { key, value } of this.#readableEntries.values()) yield [key, value!]
  }

  /**
   * Yields each key that changes after this call, with its value at that time, until the watch is closed. Several
   * changes of a key are combined if the loop is slower than they are.
   */
  changes(): AsyncIterableIterator<KeyChange<K, V>> {
    this.#ended.signal.throwIfAborted()
    const unreported: Unreported<K> = new Map()
    this.#iterators.add(unreported)
    const stop = async (): Promise<IteratorReturnResult<undefined>> => {
      this.#iterators.delete(unreported)
      this.#changed.notify()
      return { done: true, value: undefined }
    }
    const next = async (): Promise<IteratorResult<KeyChange<K, V>, undefined>> => {
      while (this.#iterators.has(unreported) && !isStratalogError(this.#ended.signal.reason, 'CLIENT_CLOSED')) {
        const entries = this.#entries
        for (const [id, { key }] of unreported) {
          unreported.delete(id)
          const entry = entries.get(id)
          return { done: false, value: { key, value: readValue(entry), version: entry?.offset ?? 'absent' } }
        }
        await this.#changed.wait()
      }
      return await stop()
    }
    const iterator = { next, return: stop, [Symbol.asyncIterator]: () => iterator }
    return iterator
  }

  /** Resolves when the map has every change that was committed before the call. Errors: CANCELLED, network errors. */
  async catchUp(options: { readonly signal?: AbortSignal | undefined } = {}): Promise<void> {
    checkOptions('catchUp', options, { signal: true })
    for (;;) {
      this.#ended.signal.throwIfAborted()
      const pass = this.#pass!
      try {
        const catchingUp = pass.signal.aborted ? null : pass.catchUp(pass.signal)
        await withAbort(catchingUp ?? this.#changed.wait(), options.signal)
        if (!pass.signal.aborted) return
      } catch (error) {
        if (!pass.signal.aborted || options.signal?.aborted) throw error
      }
    }
  }

  async close(): Promise<void> {
    this.#ended.abort(new StratalogError('CLIENT_CLOSED', 'the watch is closed'))
    await this.#running
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  get #entries(): ReadonlyMap<string, KeyEntry<K, V>> {
    this.#ended.signal.throwIfAborted()
    return this.#pass!.map.entries
  }

  get #readableEntries(): ReadonlyMap<string, KeyEntry<K, V>> {
    const entries = this.#entries
    const [error] = this.#pass!.map.errors.values()
    if (error !== undefined) throw error
    return entries
  }

  async #run(onReady: () => void): Promise<never> {
    const { signal } = this.#ended
    /** The previous pass, if it may have missed a deletion. */
    let doubted: LogPass<K, V> | null = null
    for (let failureCount = 0; ; failureCount++) {
      await delay(backoffDelayMs(failureCount, RETRY_BACKOFF, Math.random), signal)
      const pass = new LogPass(this.#client, this.#settings)
      const stopListening = onAbort(signal, (error) => pass.end(error))
      try {
        const startMs = performance.now()
        await pass.load()
        const isTrusted = await this.#isTrusted(pass, doubted, startMs)
        if (isTrusted || doubted !== null) this.#publish(pass, onReady)
        doubted = isTrusted ? null : pass
        if (!isTrusted) continue
        failureCount = 0
        await this.#follow(pass)
      } catch (error) {
        this.#assertRecoverable(pass.signal.aborted ? pass.signal.reason : error)
      } finally {
        pass.end(new StratalogError('CANCELLED'))
        stopListening()
      }
    }
  }

  /**
   * A load can read a value, and then miss its tombstone. That is impossible if one leader served it within
   * `delete.retention.ms`, or if the previous load lacked the same tombstones.
   */
  async #isTrusted(pass: LogPass<K, V>, previous: LogPass<K, V> | null, startMs: number): Promise<boolean> {
    const { removedTombstones, hasChangedLeader, signal } = pass
    const known = previous?.removedTombstones
    if ([...removedTombstones].every(([partition, offset]) => offset <= (known?.get(partition) ?? -1))) return true
    if (hasChangedLeader) return false
    // The settings need a permission that a reader may lack.
    const configs = await this.#client.admin.describeTopicConfig(this.#settings.topic, { signal }).catch(() => [])
    return performance.now() - startMs < Number(configs.find(({ key }) => key === 'delete.retention.ms')?.value ?? 0)
  }

  #publish(pass: LogPass<K, V>, onReady: () => void): void {
    pass.signal.throwIfAborted()
    const before = this.#pass?.map.entries ?? new Map<string, KeyEntry<K, V>>()
    const after = pass.map.entries
    this.#pass = pass
    this.#caughtUpMs = performance.now()
    pass.onChange = (id, key, wasPresent) => this.#report(id, key, wasPresent)
    for (const [id, { key }] of before) if (!after.has(id)) this.#report(id, key, true)
    for (const [id, { key, offset, timestamp }] of after) {
      const old = before.get(id)
      if (old?.offset !== offset || old.timestamp !== timestamp) this.#report(id, key, old !== undefined)
    }
    this.#client.notices.settle(`watch ${this.#settings.topic}`, 'a watch is current again')
    this.#changed.notify()
    onReady()
  }

  async #follow(pass: LogPass<K, V>): Promise<never> {
    for (;;) {
      await delay(CHECK_INTERVAL_MS, pass.signal)
      try {
        await pass.catchUp(pass.signal)
        this.#caughtUpMs = performance.now()
      } catch (error) {
        if (!isStratalogError(error) || !error.retriable || error.code === 'UNKNOWN_TOPIC_OR_PARTITION') throw error
      }
    }
  }

  #report(id: string, key: K, wasPresent: boolean): void {
    for (const unreported of this.#iterators) {
      const first = unreported.get(id) ?? { key, wasPresent }
      // Forgetting a key that came and went bounds the memory of a slow loop.
      if (!first.wasPresent && !this.#pass!.map.entries.has(id)) unreported.delete(id)
      else unreported.set(id, first)
    }
    this.#changed.notify()
  }

  #assertRecoverable(error: unknown): void {
    if (!isStratalogError(error)) throw error
    if (RELOAD_ERRORS.has(error.code)) return
    if (this.#pass === null || !(error.retriable || error.code === 'UNKNOWN_TOPIC_OR_PARTITION')) throw error
    this.#warn('is not current', error, 'It keeps its last state until it can read the topic again.')
  }

  #warn(state: string, error: unknown, hint: string): void {
    const { topic } = this.#settings
    const message = `the watch of topic ${topic} ${state}: ${messageOf(error)}`
    this.#client.notices.reportOnce(`watch ${topic}`, { code: 'WATCH_INTERRUPTED', message, hint })
  }
}

function readValue<V>(entry: KeyEntry<unknown, V> | undefined): V | null {
  if (entry?.error !== undefined) throw entry.error
  return entry?.value ?? null
}
