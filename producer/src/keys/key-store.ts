/** Reads and conditional appends by key, for topics with `key.index=true`. See docs/keys.md. */

import { channel } from 'node:diagnostics_channel'
import {
  type Bytes,
  backoffDelayMs,
  type CallOptions,
  Client,
  type ClientOptions,
  type CloseOptions,
  checkClientOptions,
  checkedChoice,
  checkedInteger,
  closeTimeoutOf,
  createClient,
  delay,
  durabilityName,
  invalidOption,
  sendRequest,
  throwIfAborted,
  withAbort,
} from '@stratalog/client'
import {
  bufferOf,
  checkOptions,
  isStratalogError,
  type KeyIndexStatus,
  KeysService,
  messageOf,
  type OptionNames,
  StratalogError,
  type stratalog,
} from '@stratalog/proto'
import { roundedNumber } from '@stratalog/proto/exact-json'
import { encodedForOtherClusterError } from '../error-action.ts'
import { headerList } from '../record.ts'
import { isSendTraced, TracedRecord } from '../send-tracing.ts'
import { KeyCaller } from './key-caller.ts'
import { KeyCodec } from './key-codec.ts'
import {
  APPEND_OPTIONS,
  type AppendOptions,
  type AppendResult,
  CALL_OPTIONS,
  checkRecords,
  conditionOf,
  HISTORY_OPTIONS,
  type HistoryOptions,
  type KeyRecord,
  type KeyStoreOptions,
  type KeyUpdate,
  type NewKeyRecord,
  STORE_OPTIONS,
  type UpdateResult,
} from './key-options.ts'
import type { KeyCall, KeyResponse } from './key-stream.ts'

/** A double keeps 15 digits. */
const LONG_DECIMAL = /[\d.]{17}/

const CONFLICT_BACKOFF = { initialMs: 4, maxMs: 250 }

const READ_CHANNEL = channel('stratalog:keys:read')

const SERDE_ADVICE = 'it is an option of the store: createKeyStore(clientOrOptions, { keySerde, valueSerde })'
const TIMER_MS_MAX = 2 ** 31 - 1
const VERSIONS = { default: 0, min: 0, max: Number.MAX_SAFE_INTEGER }
/** No topic accepts more, and a larger message would end the stream for all calls. */
const REQUEST_BYTES_MAX = 60 * 1024 * 1024

/**
 * Creates a key store, which connects on first use. Errors: INVALID_CONFIG.
 * @param clientOrOptions a shared client, or options for a client that the store owns and closes.
 */
export function createKeyStore<K = Bytes, In = Bytes, Out = [Bytes] extends [In] ? Buffer : In>(
  clientOrOptions: Client | ClientOptions = {},
  options: KeyStoreOptions<K, In, Out> = {},
): KeyStore<K, In, Out> {
  const isShared = clientOrOptions instanceof Client
  const advice = { keySerde: SERDE_ADVICE, valueSerde: SERDE_ADVICE }
  if (!isShared) checkClientOptions('createKeyStore', clientOrOptions, advice)
  checkOptions('createKeyStore', options, STORE_OPTIONS)
  return new KeyStore(isShared ? clientOrOptions : createClient(clientOrOptions), options, !isShared)
}

/**
 * Calls are linearizable, and are retried until `timeoutMs`, by default the client's `requestTimeoutMs`.
 * Errors of all calls: KEY_INDEX_UNUSABLE, KEY_INDEX_NOT_READY, CONCURRENT_TRANSACTIONS, SERIALIZATION_FAILED, CANCELLED.
 */
export class KeyStore<K = Bytes, In = Bytes, Out = [Bytes] extends [In] ? Buffer : In> implements AsyncDisposable {
  readonly client: Client
  readonly #ownsClient: boolean
  readonly #closed = new AbortController()
  readonly #caller: KeyCaller
  /** By topic and key, resolves when all updates that have begun have ended. */
  readonly #updateQueues = new Map<string, Promise<void>>()
  readonly #keys: KeyCodec<K, never>
  readonly #values: KeyCodec<In, Out>
  readonly #unregister: () => void
  /** Resolves when the store is closing and no append is in flight. */
  readonly #drained = Promise.withResolvers<void>()
  #appendCount = 0
  #isClosing = false

  constructor(client: Client, { keySerde, valueSerde }: KeyStoreOptions<K, In, Out>, ownsClient: boolean) {
    const { signal } = this.#closed
    this.client = client
    this.#ownsClient = ownsClient
    this.#caller = new KeyCaller(client, signal)
    this.#keys = new KeyCodec(keySerde, { client, signal, part: 'key' }, this.#caller)
    this.#values = new KeyCodec(valueSerde, { client, signal, part: 'value' }, this.#caller)
    this.#unregister = client.closeFirst((options) => this.close(options))
  }

  /** Returns the key's last record; null if the key is absent. */
  async get(topic: string, key: K, options: CallOptions = {}): Promise<KeyRecord<Out> | null> {
    const call = this.#callOf('get', topic, options, CALL_OPTIONS)
    const { decode } = await this.#read(call, await this.#encodeKey(call, key))
    return await decode()
  }

  /** Yields the key's retained records, oldest first, with its tombstones. `timeoutMs` applies to each page. */
  async *history(topic: string, key: K, options: HistoryOptions = {}): AsyncGenerator<KeyRecord<Out | null>, void> {
    const newCall = (): KeyCall => this.#callOf('history', topic, options, HISTORY_OPTIONS)
    const bytes = await this.#encodeKey(newCall(), key)
    let fromVersion: number | null = checkedInteger('fromVersion', options.fromVersion, VERSIONS)
    let onIncomplete = checkedChoice('onIncomplete', options.onIncomplete, ['warn', 'fail', 'ignore'], 'fail')
    while (fromVersion !== null) {
      const reading = this.#caller.read(newCall(), bytes, { history: { topic, key: bytes, fromVersion } })
      const page: KeyResponse = await traceRead('history', topic, reading)
      if (fromVersion < page.completeFrom && onIncomplete !== 'ignore') {
        this.#reportIncomplete(topic, page, onIncomplete)
        onIncomplete = 'ignore'
      }
      for (const record of page.records) yield await this.#decode(newCall(), page.partition, record)
      fromVersion = page.nextVersion
    }
  }

  /**
   * Writes the records as one atomic batch, at most once.
   * Errors: VERSION_CONFLICT, with `metadata.currentVersion`, if nothing was written because of `ifVersion`. After
   * CANCELLED, CLIENT_CLOSED or an error whose `metadata.written` is `unknown`, the records may have been written.
   */
  async append(
    topic: string,
    key: K,
    records: readonly NewKeyRecord<In>[],
    options: AppendOptions = {},
  ): Promise<AppendResult> {
    const call = this.#callOf('append', topic, options, APPEND_OPTIONS)
    const condition = conditionOf(options)
    checkRecords(topic, records)
    return await this.#whileWriting(() => this.#append(call, key, records, condition)).catch((error: unknown) => {
      throw typeof options.ifVersion === 'number' ? error : withoutRetry(error)
    })
  }

  /**
   * Replaces the key's value with the result of `change`, unless another writer comes in between: then it backs off and
   * calls `change` again. Errors: those of `append` and `change`; VERSION_CONFLICT if conflicts last until the timeout.
   */
  async update(
    topic: string,
    key: K,
    change: KeyUpdate<In, Out>,
    options: CallOptions = {},
  ): Promise<UpdateResult<In | Out>> {
    const call = this.#callOf('update', topic, options, CALL_OPTIONS)
    if (typeof change !== 'function') throw invalidOption('change', change, 'a function')
    const attempt = async (bytes: Buffer): Promise<UpdateResult<In | Out> | StratalogError> => {
      const { decode, stored } = await this.#read(call, bytes)
      const { value: current = null, version: ifVersion = 'absent' } = (await decode()) ?? {}
      const value = await this.#caller.wait(call, (signal) => withAbort(Promise.resolve(change(current)), signal))
      // The value is decoded again, because `change` may have modified it.
      if (value === undefined || (value === null && ifVersion === 'absent'))
        return { value: (await decode())?.value ?? null, version: ifVersion }
      await this.#assertNothingRounded(call, stored, value)
      try {
        return { value, version: (await this.#append(call, key, [{ value }], conditionOf({ ifVersion }))).version }
      } catch (error) {
        if (isStratalogError(error, 'VERSION_CONFLICT')) return error
        throw withoutRetry(error)
      }
    }
    return await this.#whileWriting(async () => {
      const bytes = await this.#encodeKey(call, key)
      return await this.#runUpdate(call, bytes, () => attempt(bytes))
    })
  }

  /** Reports the index of each partition's leader, such as its progress after `key.index` was enabled. */
  async describeIndex(topic: string, options: CallOptions = {}): Promise<KeyIndexStatus[]> {
    this.#callOf('describeIndex', topic, options, CALL_OPTIONS)
    const response = await sendRequest(this.client, KeysService.describeIndex, { topic }, options)
    return response.partitions as KeyIndexStatus[]
  }

  /** Waits up to `timeoutMs` for the appends and updates in flight, then fails all calls with CLIENT_CLOSED. */
  async close(options: CloseOptions = {}): Promise<void> {
    const timeoutMs = closeTimeoutOf(options) ?? this.client.options.requestTimeoutMs
    const timer = setTimeout(this.#drained.resolve, Math.min(timeoutMs, TIMER_MS_MAX))
    this.#isClosing = true
    if (this.#appendCount > 0) await this.#drained.promise
    clearTimeout(timer)
    this.#closed.abort(new StratalogError('CLIENT_CLOSED'))
    this.#unregister()
    if (this.#ownsClient) await this.client.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #callOf<Options extends CallOptions>(
    method: string,
    topic: string,
    options: Options,
    names: OptionNames<Options>,
  ): KeyCall {
    if (this.#isClosing) throw new StratalogError('CLIENT_CLOSED')
    if (typeof topic !== 'string') throw invalidOption('topic', topic, 'a string')
    checkOptions(method, options, names)
    throwIfAborted(options.signal)
    const range = { default: this.client.options.requestTimeoutMs, min: 1, max: TIMER_MS_MAX }
    return {
      topic,
      signal: options.signal,
      deadlineMs: performance.now() + checkedInteger('timeoutMs', options.timeoutMs, range),
    }
  }

  /** Returns a function that decodes the key's latest record. */
  async #read(
    call: KeyCall,
    key: Buffer,
  ): Promise<{ decode(): Promise<KeyRecord<Out> | null>; stored: Uint8Array | null }> {
    const { topic } = call
    const { partition, records } = await traceRead('get', topic, this.#caller.read(call, key, { get: { topic, key } }))
    const decode = async (): Promise<KeyRecord<Out> | null> =>
      records.length === 0 ? null : ((await this.#decode(call, partition, records[0]!)) as KeyRecord<Out>)
    return { decode, stored: records[0]?.value ?? null }
  }

  /** Errors: SERIALIZATION_FAILED if an update would round a decimal that it has only read. */
  async #assertNothingRounded(call: KeyCall, stored: Uint8Array | null, value: In | null): Promise<void> {
    const before = String(stored && bufferOf(stored))
    if (!LONG_DECIMAL.test(before)) return
    const { value: written } = await this.#encode(call, { value })
    const number = written ? roundedNumber(before, String(bufferOf(written))) : null
    if (number === null) return
    const text = `the update would round the stored number ${number}, which has more digits than a double`
    const hint = 'Store such numbers as strings, or use a serializer that keeps their digits.'
    throw new StratalogError('SERIALIZATION_FAILED', text, { topic: call.topic, hint })
  }

  async #append(
    baseCall: KeyCall,
    key: K,
    records: readonly NewKeyRecord<In>[],
    condition: ReturnType<typeof conditionOf>,
  ): Promise<AppendResult> {
    const call = { ...baseCall, ...this.#encodingCheck() }
    const { topic } = call
    const traces = isSendTraced()
      ? records.map(({ value, headers, timestamp }) => new TracedRecord({ topic, key, value, headers, timestamp }))
      : []
    try {
      const encoding = records.map((record, index) => this.#encode(call, traces[index]?.record ?? record))
      const [keyBytes, ...encoded] = await Promise.all([this.#encodeKey(call, key), ...encoding])
      const request = { topic, key: keyBytes, records: encoded, ...condition }
      const bytes = checkedSize(
        topic,
        encoded.reduce((sum, record) => sum + keyBytes.length + sizeOf(record), 0),
      )
      const { partition, version, baseOffset, durability } = await this.#caller.append(call, request, bytes)
      for (const trace of traces) trace.settled(undefined)
      return { version: version ?? 'absent', partition, baseOffset, durability: durabilityName(durability)! }
    } catch (error) {
      for (const trace of traces) trace.failed(error)
      throw error
    }
  }

  /**
   * Runs the updates of one key in the order of their calls, so that they do not conflict with each other.
   * @param attempt returns the error if its append had a conflict.
   */
  async #runUpdate<Result>(
    call: KeyCall,
    key: Buffer,
    attempt: () => Promise<Result | StratalogError>,
  ): Promise<Result> {
    const id = `${call.topic}/${key.toString('latin1')}`
    const earlier = this.#updateQueues.get(id) ?? Promise.resolve()
    const ended = Promise.withResolvers<void>()
    const queue = earlier.then(() => ended.promise)
    this.#updateQueues.set(id, queue)
    try {
      await this.#caller.wait(call, (signal) => withAbort(earlier, signal))
      for (let conflictCount = 1; ; conflictCount++) {
        const result = await attempt()
        if (!isStratalogError(result)) return result
        const waitMs = backoffDelayMs(conflictCount, CONFLICT_BACKOFF, Math.random)
        // A last attempt without time to finish would leave its outcome unknown.
        if (performance.now() + 2 * waitMs >= call.deadlineMs) throw result
        await this.#caller.wait(call, (signal) => delay(waitMs, signal))
      }
    } finally {
      ended.resolve()
      void queue.then(() => this.#updateQueues.get(id) === queue && this.#updateQueues.delete(id))
    }
  }

  /** Makes `close` wait for `write`. */
  async #whileWriting<Result>(write: () => Promise<Result>): Promise<Result> {
    this.#appendCount++
    try {
      return await write()
    } finally {
      if (--this.#appendCount === 0 && this.#isClosing) this.#drained.resolve()
    }
  }

  #reportIncomplete(topic: string, { partition, completeFrom }: KeyResponse, action: 'warn' | 'fail'): void {
    const message = `the history of a key of ${topic}-${partition} may be incomplete: retention or compaction may have removed records below version ${completeFrom}`
    const hint = `To read the records that remain, start at version ${completeFrom}, or set onIncomplete to 'ignore' (--allow-incomplete in the CLI).`
    const metadata = { completeFrom: String(completeFrom) }
    if (action === 'fail')
      throw new StratalogError('OFFSET_OUT_OF_RANGE', message, { topic, partition, hint, metadata })
    this.client.notices.reportRecurring(message, { code: 'HISTORY_INCOMPLETE', message, hint })
  }

  #encodingCheck(): Pick<KeyCall, 'assertEncodingValid'> {
    if (!this.#keys.isBoundToCluster && !this.#values.isBoundToCluster) return {}
    const { history } = this.client
    const { changeCount } = history
    return {
      assertEncodingValid() {
        if (history.changeCount !== changeCount) throw encodedForOtherClusterError()
      },
    }
  }

  async #encodeKey(call: KeyCall, key: K): Promise<Buffer> {
    const bytes = key == null ? null : await this.#keys.encode(call, key)
    if (bytes === null) throw invalidOption('key', key, 'a value that is not null')
    checkedSize(call.topic, bytes.length)
    return bytes
  }

  async #encode(call: KeyCall, record: NewKeyRecord<In>): Promise<stratalog.v1.Record.$Properties> {
    const { topic } = call
    let headers: stratalog.v1.Header.$Properties[]
    try {
      headers = (headerList(record.headers) ?? []).map(({ key, value }) => ({
        key,
        value: value === null ? null : Buffer.from(value),
      }))
    } catch (cause) {
      throw new StratalogError('INVALID_RECORD', messageOf(cause), { topic, cause, metadata: { field: 'headers' } })
    }
    return {
      headers,
      timestampMs: record.timestamp ?? null,
      value: record.value === null ? null : await this.#values.encode(call, record.value),
    }
  }

  async #decode(call: KeyCall, partition: number, record: stratalog.v1.FetchedRecord): Promise<KeyRecord<Out | null>> {
    const version = record.offset
    const headers = record.headers.map(({ key, value }) => ({ key, value: bufferOf(value) }))
    const bytes = bufferOf(record.value)
    const value = bytes && (await this.#values.decode(call, { bytes, headers }, version))
    return { version, value, headers, timestamp: record.timestampMs, partition }
  }
}

function sizeOf({ value, headers }: stratalog.v1.Record.$Properties): number {
  return headers!.reduce((sum, header) => sum + header.key!.length + (header.value?.length ?? 0), value?.length ?? 0)
}

function checkedSize(topic: string, bytes: number): number {
  if (bytes <= REQUEST_BYTES_MAX) return bytes
  throw new StratalogError(
    'MESSAGE_TOO_LARGE',
    `the request has ${bytes} bytes; no topic accepts more than ${REQUEST_BYTES_MAX}`,
    { topic },
  )
}

/** For a write that a second call would repeat. Returns the error itself if nothing was written. */
function withoutRetry(error: unknown): unknown {
  if (!isStratalogError(error) || !error.retriable || error.metadata['written'] !== 'unknown') return error
  const { code, message, topic, metadata } = error
  const hint = 'Read the key before you repeat the call.'
  return new StratalogError(code, message, { cause: error, hint, metadata, retriable: false, ...(topic && { topic }) })
}

/** Publishes the outcome of each `get`, and of each page of `history`, on the channel `stratalog:keys:read`. */
function traceRead(operation: 'get' | 'history', topic: string, reading: Promise<KeyResponse>): Promise<KeyResponse> {
  if (!READ_CHANNEL.hasSubscribers) return reading
  const message = { operation, topic, startMs: performance.now() }
  reading.then(
    ({ partition }) => READ_CHANNEL.publish({ ...message, partition }),
    (error: unknown) => READ_CHANNEL.publish({ ...message, error }),
  )
  return reading
}
