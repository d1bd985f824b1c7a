/** Reads and appends by key for all protocols: authorization, quotas, memory, and forwarding to the leader. */

import {
  type ErrorName,
  isStratalogError,
  type KeyIndexStatus,
  partitionForKey,
  StratalogError,
} from '@stratalog/proto'
import { recoveryCountAt } from '@stratalog/proto/records'
import { cli } from '@stratalog/proto/terminal-text'
import { hasKeyIndex } from '../../config/partition-config.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import type { ByteBudget } from '../../runtime/byte-budget.ts'
import { atCapacity, outOfProduceMemory } from '../../runtime/capacities.ts'
import { sleepOn } from '../../runtime/clock.ts'
import { Semaphore } from '../../runtime/semaphore.ts'
import { MEMORY_COPIES_PER_RECORD } from '../plain-records/response-memory.ts'
import { totalRecordBytes } from '../record-bytes.ts'
import { assertAuthorized, type RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import { IndexSurvey } from './index-survey.ts'
import { KEY_OPERATION } from './key-messages.ts'
import { type AppendRequest, checkKeyRequest, type KeyRequest, type KeyResponse, requestBytes } from './key-request.ts'
import { LocalKeys } from './local-keys.ts'

/** `any-broker` forwards to the leader, and waits a few seconds for one. With `leader`, the client does both. */
export type KeyRouting = 'any-broker' | 'leader'

const RETRY_TIMEOUT_MS = 5000
const RETRY_INTERVAL_MS = 50
/** Forwarded requests share a connection with heartbeats. */
const FORWARDED_BYTES_MAX = 4 * 1024 * 1024
const FORWARDED_COUNT_MAX = 64
/** Charged for each request in addition to its bytes. */
const REQUEST_OVERHEAD_BYTES = 1024
const WAITING_ERRORS: ReadonlySet<ErrorName> = new Set(['KEY_INDEX_NOT_READY', 'CONCURRENT_TRANSACTIONS'] as const)

export class KeyApi {
  readonly survey: IndexSurvey
  readonly local: LocalKeys
  readonly #broker: ServiceContext
  /** By broker id. */
  readonly #forwarding = new Map<number, Semaphore>()

  constructor(broker: ServiceContext) {
    this.#broker = broker
    this.survey = new IndexSurvey(broker)
    this.local = new LocalKeys(broker, this.survey)
    broker.requests.serve(KEY_OPERATION, (request) => {
      broker.assertStarted()
      return this.#route(broker.produceBudget, request, null)
    })
  }

  /**
   * Errors: VERSION_CONFLICT, KEY_INDEX_UNUSABLE, KEY_INDEX_NOT_READY, CONCURRENT_TRANSACTIONS; those of a fetch or a
   * produce request.
   * @param respond must charge the records to the fetch memory before it settles; until then they are reserved.
   */
  async execute<Result>(
    context: RequestContext,
    request: KeyRequest,
    routing: KeyRouting,
    respond: (response: KeyResponse) => Result | Promise<Result>,
  ): Promise<Result> {
    const { connection, signal } = context
    const { quotas } = this.#broker
    checkKeyRequest(request)
    this.#authorize(context, request)
    const route = (): Promise<KeyResponse> =>
      this.#route(connection.produceBudget, request, routing === 'leader' ? null : context)
    if (request.kind === 'append') return await respond(await this.#append(context, request, route))
    const reservation = connection.fetchAccount.open()
    const sizeOf = ({ records }: KeyResponse): number => totalRecordBytes(records) || request.key.length
    // A response that finds no memory is dropped, and read again when there is some.
    const tryRead = async (): Promise<KeyResponse | null> => {
      const response = await (quotas.readMeters.hasQuotas ? quotas.meterRead(context, route, sizeOf) : route())
      return reservation.tryAdd(MEMORY_COPIES_PER_RECORD * sizeOf(response), true) ? response : null
    }
    try {
      for (;;) {
        const response = await tryRead()
        this.#authorize(context, request)
        if (response !== null) return await respond(response)
        if (!(await reservation.wait(RETRY_TIMEOUT_MS, signal)))
          throw atCapacity('fetch-memory', new StratalogError('OVERLOADED'))
      }
    } finally {
      reservation.release()
    }
  }

  async describeIndex(context: RequestContext, topic: string): Promise<KeyIndexStatus[]> {
    this.#broker.access.assert(context, 'describe', 'topic', topic)
    return await this.survey.describe(this.#knownTopic(topic) ?? (await this.#currentTopic(topic)))
  }

  /** The history within which the key's versions have their meaning. */
  async historyOf(name: string, key: Buffer): Promise<{ readonly topicId: string; readonly recoveryCount: number }> {
    const { topicId, partitions } = this.#knownTopic(name) ?? (await this.#currentTopic(name))
    const { recovery } = partitions[partitionForKey(key, partitions.length)]!
    return { topicId, recoveryCount: recoveryCountAt(recovery?.leaderEpoch ?? 0) }
  }

  isIndexed(topic: string): boolean {
    return this.#knownTopic(topic) !== null
  }

  /** The outcome of a condition reveals the version, so it needs Read. */
  #authorize(context: RequestContext, request: KeyRequest): void {
    const { access } = this.#broker
    assertAuthorized(context)
    if (request.kind === 'append') access.assert(context, 'write', 'topic', request.topic)
    if (request.kind !== 'append' || request.condition !== null) access.assert(context, 'read', 'topic', request.topic)
  }

  async #append(
    context: RequestContext,
    request: AppendRequest,
    route: () => Promise<KeyResponse>,
  ): Promise<KeyResponse> {
    const { quotas } = this.#broker
    if (quotas.writeMeters.hasQuotas) {
      await quotas.admitWrite(context, () => requestBytes(request))
      this.#authorize(context, request)
    }
    return await route()
  }

  /** @param caller null if this broker must be the leader. */
  async #route(budget: ByteBudget, request: KeyRequest, caller: RequestContext | null): Promise<KeyResponse> {
    const bytes = requestBytes(request) + REQUEST_OVERHEAD_BYTES
    // Small reads proceed even while producers have exhausted the budget.
    if (budget.isExhausted && (request.kind === 'append' || bytes > 2 * REQUEST_OVERHEAD_BYTES))
      throw outOfProduceMemory()
    budget.acquire(bytes)
    try {
      const topic = this.#knownTopic(request.topic) ?? (await this.#currentTopic(request.topic))
      return await (caller === null ? this.local.run(topic, request) : this.#onLeader(caller, topic, request))
    } finally {
      budget.release(bytes)
    }
  }

  async #onLeader(caller: RequestContext, topic: TopicImage, request: KeyRequest): Promise<KeyResponse> {
    const { clock, errors, requests } = this.#broker
    const partition = partitionForKey(request.key, topic.partitions.length)
    const isSmall = requestBytes(request) <= FORWARDED_BYTES_MAX
    for (const endMs = clock.monotonicMs() + RETRY_TIMEOUT_MS; ; this.#authorize(caller, request)) {
      const leaderId = errors.otherLeaderOf(topic.name, partition)
      try {
        if (leaderId === null || !isSmall) return await this.local.run(topic, request)
        const permits = this.#forwarding.getOrInsertComputed(leaderId, () => new Semaphore(FORWARDED_COUNT_MAX))
        return await permits.run(async () => {
          this.#authorize(caller, request)
          if (caller.signal.aborted) throw new StratalogError('CANCELLED')
          return await requests.send(leaderId, KEY_OPERATION, request)
        })
      } catch (error) {
        const isOver = clock.monotonicMs() >= endMs || (leaderId !== null && !isSmall)
        if (isOver || !isStratalogError(error) || !mayRepeat(request, error)) throw error
        await sleepOn(clock, RETRY_INTERVAL_MS)
        if (caller.signal.aborted) throw error
      }
    }
  }

  #knownTopic(name: string): TopicImage | null {
    const topic = this.#broker.image().topicsByName.get(name)
    return topic !== undefined && hasKeyIndex(topic.configs) ? topic : null
  }

  /** The index may just have been enabled through another broker. */
  async #currentTopic(name: string): Promise<TopicImage> {
    const { lookup } = this.#broker
    await lookup.topic(name)
    await lookup.confirmAbsence(() => this.#knownTopic(name) !== null, `a key index of topic ${name}`)
    const topic = this.#knownTopic(name)
    if (topic !== null) return topic
    const hint = `Enable it with \`${cli`topic alter ${name} --set key.index=true`}\`.`
    throw new StratalogError('KEY_INDEX_UNUSABLE', `topic ${name} does not have key.index=true`, { topic: name, hint })
  }
}

function mayRepeat({ kind }: KeyRequest, { code, retriable, metadata }: StratalogError): boolean {
  return kind === 'append' ? metadata['written'] === 'no' || WAITING_ERRORS.has(code) : retriable
}
