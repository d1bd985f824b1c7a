/**
 * Sends each operation to the leader of its key, and retries it until its deadline.
 *
 * An append borrows a producer id for all its attempts. The broker thus recognizes a retried success, and a conflict
 * leaves no gap in the sequence of another append.
 */
import {
  type BrokerAddress,
  backoffDelayMs,
  type Client,
  delay,
  formatAddress,
  onAbort,
  RETRY_BACKOFF,
  startDeadline,
  throwIfAborted,
} from '@stratalog/client'
import {
  type ErrorName,
  isStratalogError,
  ProduceService,
  partitionForKey,
  StratalogError,
  type stratalog,
} from '@stratalog/proto'
import { addSequence, crc32c } from '@stratalog/proto/records'
import { AbortScope } from '@stratalog/proto/waiting'
import { sequenceReusedError } from '../error-action.ts'
import { AppendTurns, type Identity } from './append-turns.ts'
import { type KeyCall, type KeyResponse, KeyStream, type Operation } from './key-stream.ts'

/** Within one connection and leader epoch, a version always names the same record. */
interface VersionSource {
  readonly stream: object
  readonly leaderEpoch: number
}

interface KnownVersion extends VersionSource {
  readonly version: number
  readonly checksum: number
  /** Whether the version has been seen with two values. */
  readonly isReused: boolean
}

const KEYS_MAX = 10_000

/**
 * Remembers which record each recently returned version stood for, because a recovery or a restore from snapshots can
 * give that version to another record of the key.
 */
class KnownVersions {
  /** By `knownKeyOf`. The older half is dropped when the newer one is full. */
  #newer = new Map<string, KnownVersion>()
  #older = new Map<string, KnownVersion>()

  add(id: string, version: number, value: Uint8Array, source: VersionSource): void {
    const known = this.#get(id, version)
    const checksum = crc32c(value)
    const isReused = known !== undefined && (known.isReused || known.checksum !== checksum)
    if (this.#newer.size >= KEYS_MAX) [this.#older, this.#newer] = [this.#newer, new Map()]
    this.#newer.set(id, { stream: source.stream, leaderEpoch: source.leaderEpoch, version, checksum, isReused })
  }

  /** Whether the key must be read from `source` before its version can be trusted. */
  needsCheck(id: string, version: number, source: VersionSource): boolean {
    const known = this.#get(id, version)
    return known !== undefined && (known.stream !== source.stream || known.leaderEpoch !== source.leaderEpoch)
  }

  /** Returns true once if the version has named two records. */
  takeReuse(id: string, version: number): boolean {
    const known = this.#get(id, version)
    if (!known?.isReused) return false
    this.#newer.set(id, { ...known, isReused: false })
    return true
  }

  #get(id: string, version: number): KnownVersion | undefined {
    const known = this.#newer.get(id) ?? this.#older.get(id)
    return known?.version === version ? known : undefined
  }
}

/** Where the client's metadata has the key. */
interface KeyPlace {
  readonly topicId: Buffer
  readonly partition: number
  readonly leaderEpoch: number
}

type Attempt = (stream: KeyStream, place: KeyPlace) => Promise<KeyResponse | StratalogError>

const OPERATION_BYTES = 64
/** The partition no longer accepts the producer, such as after a recovery, and does not have the batch. */
const PRODUCER_ERRORS: ReadonlySet<ErrorName> = new Set([
  'OUT_OF_ORDER_SEQUENCE_NUMBER',
  'INVALID_PRODUCER_EPOCH',
] as const)
/** The attempt has written nothing, and the leader is unchanged. */
const BUSY_ERRORS: ReadonlySet<ErrorName> = new Set([
  'KEY_INDEX_NOT_READY',
  'CONCURRENT_TRANSACTIONS',
  'OVERLOADED',
] as const)

export class KeyCaller {
  readonly #client: Client
  readonly #closed: AbortSignal
  readonly #streams = new Map<string, KeyStream>()
  /** By topic. */
  readonly #turns = new Map<string, AppendTurns>()
  /** By name, the id of the topic from which this store has last returned a version. */
  readonly #versionedTopicIds = new Map<string, Buffer>()
  readonly #versions = new KnownVersions()

  /** @param closed fails all calls with its reason. */
  constructor(client: Client, closed: AbortSignal) {
    this.#client = client
    this.#closed = closed
    onAbort(closed, (error) => {
      for (const stream of this.#streams.values()) stream.close(error)
    })
  }

  read(call: KeyCall, key: Uint8Array, operation: Operation): Promise<KeyResponse> {
    return this.#retrying(call, key, (stream, place) => this.#readOnce(call, key, operation, stream, place))
  }

  async append(call: KeyCall, append: stratalog.v1.AppendKeyRequest.$Properties, bytes: number): Promise<KeyResponse> {
    const turns = this.#turns.get(call.topic) ?? this.#turns.getOrInsert(call.topic, new AppendTurns())
    let hasTurn = turns.tryBegin()
    let identity = hasTurn ? turns.takeIdentity() : undefined
    /** Whether an attempt with this identity may have been written, or may still be. */
    let isUncertain = false
    let isRetry = false
    const { ifVersion } = append
    const key = append.key!
    const endTurn = (): void => {
      if (hasTurn) turns.end(isUncertain ? undefined : identity)
      hasTurn = false
      identity = undefined
    }
    const attempt: Attempt = async (stream, place) => {
      const { producerId, producerEpoch, sequences } = identity!
      const { topicId, partition } = place
      const name = `${topicId.toString('hex')}-${partition}`
      call.assertEncodingValid?.()
      const source = { stream, leaderEpoch: place.leaderEpoch }
      const knownKey = knownKeyOf(call.topic, partition, key)
      if (ifVersion != null && this.#versions.needsCheck(knownKey, ifVersion, source)) {
        const current = await this.#readOnce(call, key, { get: { topic: call.topic, key } }, stream, place)
        if (isStratalogError(current)) return current
      }
      if (ifVersion != null) this.#assertVersionValid(call.topic, topicId, knownKey, ifVersion)
      const baseSequence = sequences.get(name) ?? 0
      isRetry = isUncertain
      const producer = { producerId, producerEpoch, baseSequence, isRetry }
      let result = await stream.send(
        call,
        partition,
        { ...place, append: { ...append, producer } },
        bytes + OPERATION_BYTES,
      )
      if (!isStratalogError(result) && result.duplicate && !isUncertain) result = sequenceReusedError()
      if (!isStratalogError(result)) {
        sequences.set(name, addSequence(baseSequence, append.records!.length))
        isUncertain = false
        if (result.version != null) this.#versions.add(knownKey, result.version, append.records!.at(-1)!.value!, source)
      } else if (PRODUCER_ERRORS.has(result.code)) identity = undefined
      else
        isUncertain ||=
          result.code !== 'VERSION_CONFLICT' && !BUSY_ERRORS.has(result.code) && result.metadata['written'] !== 'no'
      // The next error may come before another attempt, such as from the topic's metadata.
      isRetry ||= isUncertain && isStratalogError(result) && isTransient(result)
      // An append that waits for a transaction lets those of other keys go first.
      if (!isUncertain && isStratalogError(result, 'CONCURRENT_TRANSACTIONS')) endTurn()
      return result
    }
    const obtainIdentity = async (): Promise<void> => {
      if (!hasTurn) {
        if (!turns.tryBegin()) await this.wait(call, (signal) => turns.begin(signal))
        hasTurn = true
        identity = turns.takeIdentity()
        if (identity !== undefined) return
      }
      identity = await this.#newIdentity(call)
    }
    try {
      return await this.#retrying(call, key, attempt, () => (identity === undefined ? obtainIdentity() : null))
    } catch (error) {
      throw isRetry && isStratalogError(error) && error.code !== 'VERSION_CONFLICT' ? withUnknownOutcome(error) : error
    } finally {
      endTurn()
    }
  }

  async #newIdentity(call: KeyCall): Promise<Identity> {
    const request = { producerId: -1, producerEpoch: -1 }
    const { producerId, producerEpoch } = await this.wait(call, (signal) =>
      this.#client.call(ProduceService.initProducerId, request, { signal }),
    )
    return { producerId, producerEpoch, sequences: new Map() }
  }

  /** Runs `work` with a signal that aborts when the call is cancelled, times out, or its store closes. */
  async wait<Result>(
    { topic, deadlineMs, signal }: KeyCall,
    work: (signal: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    using ended = new AbortScope(signal, this.#closed)
    const onTimeout = (): void =>
      ended.abort(new StratalogError('REQUEST_TIMED_OUT', 'the call did not complete within timeoutMs', { topic }))
    ended.defer(startDeadline(deadlineMs - performance.now(), onTimeout))
    throwIfAborted(ended.signal)
    return await work(ended.signal)
  }

  async #readOnce(
    call: KeyCall,
    key: Uint8Array,
    operation: Operation,
    stream: KeyStream,
    { topicId, partition, leaderEpoch }: KeyPlace,
  ): ReturnType<Attempt> {
    const result = await stream.send(call, partition, { ...operation, topicId }, key.length + OPERATION_BYTES)
    if (isStratalogError(result) || result.version == null) return result
    const knownKey = knownKeyOf(call.topic, partition, key)
    this.#versions.add(knownKey, result.version, result.records[0]!.value!, { stream, leaderEpoch })
    return result
  }

  /** Rejects one conditional append whose version may be from another history. */
  #assertVersionValid(topic: string, topicId: Buffer, knownKey: string, version: number): void {
    const isRecreated = this.#versionedTopicIds.get(topic)?.equals(topicId) === false
    if (!this.#versions.takeReuse(knownKey, version) && !isRecreated) return
    this.#versionedTopicIds.delete(topic)
    const change = isRecreated ? 'was created again' : 'has lost records'
    const text = `topic ${topic} ${change} since this store read it, so ifVersion may refer to another record`
    throw new StratalogError('VERSION_CONFLICT', text, { topic, hint: 'Read the key again.' })
  }

  async #retrying(
    call: KeyCall,
    key: Uint8Array,
    attempt: Attempt,
    prepare?: () => Promise<void> | null,
  ): Promise<KeyResponse> {
    const { metadata } = this.#client
    const { topic } = call
    let lastError: StratalogError | null = null
    for (let failureCount = 0; ; failureCount++) {
      try {
        if (lastError !== null) await this.#backOff(call, failureCount, lastError)
        const described =
          metadata.peekCurrent(topic) ?? (await this.wait(call, (signal) => metadata.topic(topic, { signal })))
        const { topicId, partitions } = described
        const preparing = prepare?.()
        if (preparing) await preparing
        throwIfAborted(call.signal)
        throwIfAborted(this.#closed)
        const partition = partitionForKey(key, partitions.length)
        const { leader, leaderEpoch } = partitions[partition]!
        if (leader === null) throw new StratalogError('LEADER_NOT_AVAILABLE', undefined, { topic, partition })
        const result = await attempt(this.#streamTo(leader), { topicId, partition, leaderEpoch })
        if (!isStratalogError(result)) {
          this.#versionedTopicIds.set(topic, topicId)
          return result
        }
        metadata.applyLeaderHint(topic, partition, result.leader)
        throw result
      } catch (error) {
        if (!isStratalogError(error) || !isTransient(error)) throw error
        // After a timeout, the failure before it names the cause.
        if (error.code !== 'REQUEST_TIMED_OUT' || lastError === null) lastError = error
        if (performance.now() >= call.deadlineMs) throw lastError
      }
    }
  }

  #backOff(call: KeyCall, failureCount: number, { code }: StratalogError): Promise<void> {
    return this.wait(call, async (signal) => {
      if (failureCount > 1) await delay(backoffDelayMs(failureCount - 1, RETRY_BACKOFF, Math.random), signal)
      if (!BUSY_ERRORS.has(code)) await this.#client.metadata.refresh([call.topic], { signal })
    })
  }

  #streamTo(broker: BrokerAddress): KeyStream {
    const name = formatAddress(broker)
    let stream = this.#streams.get(name)
    if (stream === undefined || stream.isClosed) {
      stream = new KeyStream(this.#client, broker)
      this.#streams.set(name, stream)
    }
    return stream
  }
}

function isTransient({ code, retriable }: StratalogError): boolean {
  return code !== 'UNKNOWN_TOPIC_OR_PARTITION' && (retriable || code === 'SESSION_ENDED' || PRODUCER_ERRORS.has(code))
}

/** A retry can be rejected before the duplicate check, such as after a change of the topic's settings. */
function withUnknownOutcome(cause: StratalogError): StratalogError {
  const { code, message, hint, topic, metadata } = cause
  return new StratalogError(code, `${message}; an earlier attempt may have been written`, {
    cause,
    hint,
    ...(topic !== null && { topic }),
    metadata: { ...metadata, written: 'unknown' },
  })
}

/** Keys can be long, so it contains a hash. Within a partition, the version tells keys with the same hash apart. */
function knownKeyOf(topic: string, partition: number, key: Uint8Array): string {
  return `${topic}/${partition}/${crc32c(key)}`
}
