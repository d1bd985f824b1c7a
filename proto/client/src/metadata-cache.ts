/**
 * Cache of topics and partition leaders, shared by all producers and consumers of one client.
 *
 * Invariant: `topic` and `peekCurrent` return no topic that is older than the maximum age, unless no broker responds. A
 * topic that is in use is refreshed in the background at half that age.
 * Invariant: at most one describe call is in flight, apart from long polls for a leader and lookups of a missing
 * partition. A refresh requested meanwhile joins the next call, because the response in flight may predate the reason for the refresh. Any number of
 * concurrent refreshes therefore cost at most two calls.
 * Invariant: after consecutive failures, the next call waits for a capped, jittered backoff.
 * Invariant: a leader with an epoch is never replaced by one with a lower epoch, unless the topic was re-created (its
 * id has changed), or responses have contradicted it for so long that the cluster must have been restored.
 * Invariant: beyond {@link IDLE_TOPIC_COUNT_MAX} topics, the cache does not grow with topics that are no longer used.
 */
import { isStratalogError, type LeaderHint, StratalogError } from '@stratalog/proto'
import { backoffDelayMs, delay, RETRY_BACKOFF, throwIfAborted, withAbort } from '@stratalog/proto/waiting'
import { type BrokerAddress, fromLeaderHint } from './connection/address.ts'
import { missingPartition, type PartitionMetadata, type TopicMetadata } from './topic-metadata.ts'

/** Each requested topic, or the error that prevents describing it. */
export interface MetadataResponse {
  readonly topics: ReadonlyMap<string, TopicMetadata | StratalogError>
  readonly brokers: readonly BrokerAddress[]
  /** By broker id. */
  readonly racks?: ReadonlyMap<number, string>
}

/** Makes the broker delay its response until the partition has a leader with a higher epoch. */
export interface LeaderWait {
  readonly topic: string
  readonly partition: number
  readonly leaderEpoch: number
  readonly maxMs: number
}

export interface DescribeOptions {
  /** The partitions to describe. Default: all partitions of the topics. */
  readonly partitions?: readonly number[]
  readonly wait?: LeaderWait
  /** Whether the broker must confirm with the controller that its metadata is current. */
  readonly wantsCurrent?: boolean
}

type DescribeTopics = (
  topics: readonly string[],
  signal: AbortSignal,
  options?: DescribeOptions,
) => Promise<MetadataResponse>

/** The partitions to request in the next call, by topic; null = all of them. */
type RequestedPartitions = Map<string, Set<number> | null>

type WaitOptions = { readonly signal?: AbortSignal | undefined }

/** A partition's leader, as reported in an error response from another broker. */
export interface LeaderUpdate {
  readonly leader: BrokerAddress
  readonly leaderEpoch: number
}

/** Brokers learn of an election, and a deposed leader steps down, well within this time. */
const EPOCH_REGRESSION_MS = 5000
/** A cache of this size keeps its unused topics. */
const IDLE_TOPIC_COUNT_MAX = 100
/** A topic is unused after one to two such periods. Kafka: `metadata.max.idle.ms`. */
const TOPIC_IDLE_MS = 300_000

export class MetadataCache {
  readonly #describe: DescribeTopics
  readonly #random: () => number
  readonly #closing = new AbortController()
  readonly #topics = new Map<string, TopicMetadata>()
  readonly #errors = new Map<string, StratalogError>()
  readonly #listeners = new Set<(topic: string) => void>()
  #brokers: readonly BrokerAddress[] = []
  #racks: MetadataResponse['racks']
  #inFlightRefresh: Promise<void> | null = null
  #nextRefresh: { readonly wanted: RequestedPartitions; readonly done: Promise<void> } | null = null
  #failureCount = 0
  readonly #maxAgeMs: number
  /** By topic: when it was last described completely, as a `performance.now()` value. */
  readonly #describedMs = new Map<string, number>()
  /** By topic: since when every response has had a leader with a lower epoch than the cached one. */
  readonly #contradictedSinceMs = new Map<string, number>()
  readonly #backgroundRefreshes = new Set<string>()
  /** The topics that were read or described since `#idleCheckMs`. */
  readonly #usedTopics = new Set<string>()
  #idleCheckMs = performance.now()

  constructor(
    describe: DescribeTopics,
    random: () => number = Math.random,
    maxAgeMs: number = Number.POSITIVE_INFINITY,
  ) {
    this.#maxAgeMs = maxAgeMs
    this.#describe = describe
    this.#random = random
  }

  /** Brokers of the cluster; empty before the first response. */
  get brokers(): readonly BrokerAddress[] {
    return this.#brokers
  }

  /** Replaces {@link brokers}, unless the list is empty. */
  setBrokers(brokers: readonly BrokerAddress[]): void {
    if (brokers.length > 0) this.#brokers = brokers
  }

  /** Returns the broker's rack; empty if it has none or is unknown. */
  rackOf(brokerId: number): string {
    return this.#racks?.get(brokerId) ?? ''
  }

  /** Returns the cached topic; undefined if it is not cached. */
  peek(name: string): TopicMetadata | undefined {
    const topic = this.#topics.get(name)
    if (topic !== undefined) this.#usedTopics.add(name)
    return topic
  }

  /** Like {@link peek}, but also returns undefined if the topic is too old, or lacks the partition. */
  peekCurrent(name: string, partition: number | null = null): TopicMetadata | undefined {
    const topic = this.peek(name)
    if (topic === undefined || (partition ?? 0) >= topic.partitions.length) return undefined
    const ageMs = performance.now() - this.#describedMs.get(name)!
    if (ageMs >= this.#maxAgeMs) return undefined
    if (ageMs >= this.#maxAgeMs / 2) this.#refreshInBackground(name)
    return topic
  }

  /** Refreshes the topic in the background if a broker's response shows that it has more partitions. */
  applyPartitionCount(name: string, partitionCount: number): void {
    if (partitionCount > (this.#topics.get(name)?.partitions.length ?? partitionCount)) this.#refreshInBackground(name)
  }

  /** The error from the last attempt to describe the topic; `null` if it succeeded or there was none. */
  peekError(topic: string): StratalogError | null {
    return this.#errors.get(topic) ?? null
  }

  /** Returns the partition's cached leader; `null` if it is unknown. */
  peekLeader(topic: string, partition: number): BrokerAddress | null {
    return this.peek(topic)?.partitions[partition]?.leader ?? null
  }

  /**
   * Returns the topic's metadata, and fetches it if it is not cached or too old.
   * Errors: broker errors, such as UNKNOWN_TOPIC_OR_PARTITION; network errors.
   * @param options with `partition`, the result lacks that partition only if it does not exist.
   */
  async topic(
    name: string,
    { signal, partition = null }: WaitOptions & { readonly partition?: number | null } = {},
  ): Promise<TopicMetadata> {
    throwIfAborted(signal)
    const cached = this.peekCurrent(name, partition)
    if (cached !== undefined) return cached
    if (this.peekCurrent(name) === undefined) {
      await this.refresh([name], { signal }).catch((error: unknown) => {
        // Old metadata is better than none, because the partition leaders may still be reachable.
        if (!this.#topics.has(name) || !isStratalogError(error) || !error.retriable) throw error
      })
    }
    if ((partition ?? 0) >= (this.#topics.get(name)?.partitions.length ?? Number.POSITIVE_INFINITY)) {
      const response = this.#describe([name], this.#closing.signal, { wantsCurrent: true })
      this.#apply([name], await withAbort(response, signal), false)
    }
    const fresh = this.#topics.get(name)
    if (fresh !== undefined) return fresh
    throw this.#errors.get(name) ?? new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', undefined, { topic: name })
  }

  /**
   * Returns the partition's leader, describing the topic if necessary. Errors: UNKNOWN_TOPIC_OR_PARTITION,
   * LEADER_NOT_AVAILABLE, network errors.
   */
  async leader(topic: string, partition: number, options: WaitOptions = {}): Promise<BrokerAddress> {
    const known = (await this.topic(topic, options)).partitions[partition]
    if (known?.leader) return known.leader
    await this.refresh([topic], options)
    const { partitions } = await this.topic(topic, { signal: options.signal, partition })
    const entry = partitions[partition]
    if (entry === undefined) throw missingPartition(topic, partition, partitions.length)
    if (entry.leader !== null) return entry.leader
    throw entry.error ?? new StratalogError('LEADER_NOT_AVAILABLE', undefined, { topic, partition })
  }

  /**
   * Refreshes the topics with a request that starts after this call, and resolves when its response is applied. Topics
   * that cannot be described are removed from the cache. Errors: network errors.
   */
  refresh(topics: readonly string[], options: WaitOptions = {}): Promise<void> {
    if (this.#closing.signal.aborted) return Promise.reject(new StratalogError('CLIENT_CLOSED'))
    this.#nextRefresh ??= this.#enqueueRefresh()
    for (const topic of topics) this.#nextRefresh.wanted.set(topic, null)
    return withAbort(this.#nextRefresh.done, options.signal)
  }

  /**
   * Like {@link refresh}, but for some partitions only. Describing thousands of partitions would take the broker and
   * the client about 100 ms.
   */
  refreshPartitions(topic: string, partitions: readonly number[]): Promise<void> {
    if (this.#closing.signal.aborted || !this.#topics.has(topic)) return this.refresh([topic])
    this.#nextRefresh ??= this.#enqueueRefresh()
    const { wanted, done } = this.#nextRefresh
    const alreadyRequested = wanted.get(topic)
    if (alreadyRequested !== null) wanted.set(topic, new Set([...(alreadyRequested ?? []), ...partitions]))
    return done
  }

  /**
   * Long-polls until the partition has a newer leader than the known one. Never rejects.
   * @param partitions other partitions of the topic whose cached leaders are also updated from the response.
   * @returns whether there is a newer leader. False if `maxMs` passes first or no broker responds.
   */
  async nextLeader(
    topic: string,
    partition: number,
    maxMs: number,
    partitions: readonly number[] = [],
  ): Promise<boolean> {
    const entry = this.#topics.get(topic)?.partitions[partition]
    if (entry === undefined) return false
    // If no leader is known, accept the current epoch too: a leader that was briefly unreachable keeps its epoch.
    const leaderEpoch = entry.leader === null ? entry.leaderEpoch - 1 : entry.leaderEpoch
    try {
      const wait = { topic, partition, leaderEpoch, maxMs }
      const options = { wait, partitions: [partition, ...partitions] }
      const response = (await this.#describe([topic], this.#closing.signal, options)).topics.get(topic)
      const known = this.#topics.get(topic)
      if (known === undefined || response === undefined || response instanceof StratalogError) return false
      const updated = withNewerLeaders(known, response)
      this.#topics.set(topic, updated)
      this.#notify(topic)
      const next = updated.partitions[partition]
      return next !== undefined && next.leader !== null && next.leaderEpoch > leaderEpoch
    } catch {
      return false
    }
  }

  /** Caches a leader that an error response reported. Returns false if it is not newer than the cached leader. */
  applyLeader(topic: string, partition: number, { leader, leaderEpoch }: LeaderUpdate): boolean {
    const known = this.#topics.get(topic)
    const entry = known?.partitions[partition]
    if (known === undefined || entry === undefined || entry.leaderEpoch > leaderEpoch) return false
    if (entry.leaderEpoch === leaderEpoch && entry.leader !== null) return false
    // A client that only follows hints would otherwise know no broker once the original ones are gone.
    if (!this.#brokers.some(({ brokerId }) => brokerId === leader.brokerId)) this.#brokers = [...this.#brokers, leader]
    const updated: PartitionMetadata = { ...entry, leader, leaderId: leader.brokerId, leaderEpoch }
    this.#topics.set(topic, { ...known, partitions: known.partitions.with(partition, updated) })
    this.#notify(topic)
    return true
  }

  /** Like {@link applyLeader}, but takes an error's leader hint. Returns false if the hint names no leader. */
  applyLeaderHint(topic: string, partition: number, hint: LeaderHint | null): boolean {
    const leader = fromLeaderHint(hint)
    return leader !== null && this.applyLeader(topic, partition, { leader, leaderEpoch: hint!.leaderEpoch })
  }

  /** Updates a cached topic that this client has just changed. */
  applyTopic(topic: TopicMetadata): void {
    const known = this.#topics.get(topic.name)
    if (known === undefined) return
    this.#topics.set(topic.name, mergeFullResponse(known, topic))
    this.#notify(topic.name)
  }

  /** Drops the leaders and their epochs, and makes the next use of each topic describe it again. */
  forgetLeaders(): void {
    for (const [name, topic] of this.#topics) {
      const partitions = topic.partitions.map((entry) => ({ ...entry, leader: null, leaderId: null, leaderEpoch: 0 }))
      this.#topics.set(name, { ...topic, partitions })
      this.#describedMs.set(name, Number.NEGATIVE_INFINITY)
      this.#notify(name)
    }
  }

  /** Calls `listener` when a topic or its error may have changed. Returns a function that unsubscribes. */
  onChange(listener: (topic: string) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Fails the calls in flight with CLIENT_CLOSED. */
  close(): void {
    this.#closing.abort(new StratalogError('CLIENT_CLOSED'))
    this.#listeners.clear()
  }

  #refreshInBackground(name: string): void {
    if (this.#backgroundRefreshes.has(name)) return
    this.#backgroundRefreshes.add(name)
    const end = (): void => void this.#backgroundRefreshes.delete(name)
    this.refresh([name]).then(end, end)
  }

  #enqueueRefresh(): { readonly wanted: RequestedPartitions; readonly done: Promise<void> } {
    const wanted: RequestedPartitions = new Map()
    const describe = (): Promise<void> => this.#describeNext(wanted)
    const done = (this.#inFlightRefresh ?? Promise.resolve()).then(describe, describe)
    done.catch(() => {})
    return { wanted, done }
  }

  async #describeNext(wanted: RequestedPartitions): Promise<void> {
    const signal = this.#closing.signal
    throwIfAborted(signal)
    if (this.#failureCount > 0) await delay(backoffDelayMs(this.#failureCount, RETRY_BACKOFF, this.#random), signal)
    this.#inFlightRefresh = this.#nextRefresh!.done
    this.#nextRefresh = null
    try {
      const names = [...wanted.keys()]
      const [selected] = wanted.values()
      // A request has one partition list for all its topics, so it can select partitions only for a single topic.
      const partitions = names.length === 1 && selected ? [...selected] : []
      this.#apply(names, await this.#describe(names, signal, { partitions }), partitions.length > 0)
      this.#failureCount = 0
    } catch (error) {
      this.#failureCount++
      throw error
    } finally {
      this.#inFlightRefresh = null
    }
  }

  #apply(requested: readonly string[], response: MetadataResponse, isPartial: boolean): void {
    this.setBrokers(response.brokers)
    this.#racks = response.racks
    this.#removeIdleTopics(requested)
    for (const name of requested) {
      this.#usedTopics.add(name)
      const topic = response.topics.get(name)
      // A broker whose metadata is outdated does not know whether the topic exists.
      if (isStratalogError(topic, 'BROKER_NOT_AVAILABLE') && this.#topics.has(name)) continue
      if (topic === undefined || topic instanceof StratalogError) {
        this.#remove(name)
        this.#errors.set(name, topic ?? new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', undefined, { topic: name }))
      } else {
        this.#errors.delete(name)
        const known = this.#withoutLostEpochs(topic)
        if (!isPartial) this.#describedMs.set(name, performance.now())
        if (!isPartial) this.#topics.set(name, mergeFullResponse(known, topic))
        else if (known?.topicId.equals(topic.topicId)) this.#topics.set(name, mergePartialResponse(known, topic))
        // The topic was re-created, so the next refresh requests all of it.
        else this.#remove(name)
      }
      this.#notify(name)
    }
  }

  #remove(name: string): void {
    for (const map of [this.#topics, this.#errors, this.#describedMs, this.#contradictedSinceMs]) map.delete(name)
  }

  #removeIdleTopics(requested: readonly string[]): void {
    if (performance.now() - this.#idleCheckMs < TOPIC_IDLE_MS) return
    this.#idleCheckMs = performance.now()
    for (const name of requested) this.#usedTopics.add(name)
    const names = [...this.#topics.keys(), ...this.#errors.keys()]
    if (names.length > IDLE_TOPIC_COUNT_MAX)
      for (const name of names) if (!this.#usedTopics.has(name)) this.#remove(name)
    this.#usedTopics.clear()
  }

  /** Returns the cached topic, without the epochs that responses have contradicted for too long. */
  #withoutLostEpochs(fresh: TopicMetadata): TopicMetadata | undefined {
    const { name } = fresh
    const known = this.#topics.get(name)
    const lower = fresh.partitions.filter(
      ({ partition, leader, leaderEpoch }) =>
        leader !== null && leaderEpoch < (known?.partitions[partition]?.leaderEpoch ?? 0),
    )
    const nowMs = performance.now()
    const sinceMs = this.#contradictedSinceMs.get(name) ?? nowMs
    if (lower.length === 0) this.#contradictedSinceMs.delete(name)
    else this.#contradictedSinceMs.set(name, sinceMs)
    if (known === undefined || nowMs - sinceMs < EPOCH_REGRESSION_MS) return known
    const byNumber = partitionsByNumber({ ...fresh, partitions: lower })
    return { ...known, partitions: known.partitions.map((entry) => byNumber.get(entry.partition) ?? entry) }
  }

  #notify(topic: string): void {
    for (const listener of this.#listeners) listener(topic)
  }
}

/** Returns the known metadata, updated with any newer leaders from the response. */
function withNewerLeaders(known: TopicMetadata, response: TopicMetadata): TopicMetadata {
  if (!known.topicId.equals(response.topicId)) return known
  const found = partitionsByNumber(response)
  const partitions = known.partitions.map((entry) => {
    const { leader = null, leaderId = null, leaderEpoch = 0 } = found.get(entry.partition) ?? {}
    const isLater = leaderEpoch > entry.leaderEpoch || (leaderEpoch === entry.leaderEpoch && entry.leader === null)
    return leader !== null && isLater ? { ...entry, leader, leaderId, leaderEpoch } : entry
  })
  return { ...known, partitions }
}

/**
 * Returns the fresh metadata, but keeps known leaders that have a higher epoch, and known partitions that the fresh
 * metadata does not include yet.
 */
function mergeFullResponse(known: TopicMetadata | undefined, fresh: TopicMetadata): TopicMetadata {
  if (known === undefined || !known.topicId.equals(fresh.topicId)) return fresh
  const described = fresh.partitions.map((entry) => mergePartition(known.partitions[entry.partition], entry))
  return { ...fresh, partitions: [...described, ...known.partitions.slice(described.length)] }
}

/** Returns the known metadata, updated with the partitions of a partial response. */
function mergePartialResponse(known: TopicMetadata, response: TopicMetadata): TopicMetadata {
  const found = partitionsByNumber(response)
  const partitions = known.partitions.map((entry) => mergePartition(entry, found.get(entry.partition) ?? entry))
  return { ...known, partitions }
}

function mergePartition(old: PartitionMetadata | undefined, fresh: PartitionMetadata): PartitionMetadata {
  if (old === undefined || old.leaderEpoch <= fresh.leaderEpoch) return fresh
  return { ...fresh, leader: old.leader, leaderId: old.leaderId, leaderEpoch: old.leaderEpoch }
}

function partitionsByNumber({ partitions }: TopicMetadata): ReadonlyMap<number, PartitionMetadata> {
  return new Map(partitions.map((entry) => [entry.partition, entry]))
}
