/** Runs an authorized request for a key on this broker, which must lead the key's partition. */

import { isStratalogError, partitionForKey, StratalogError } from '@stratalog/proto'
import { BATCH_BYTES_MAX, compareHistories, RecordBatchBuilder } from '@stratalog/proto/records'
import type { KeyLeader } from '../../keys/key-leader.ts'
import type { TopicImage } from '../../metadata/metadata-image.ts'
import type { ProduceOutcome } from '../../partition/produce-outcome.ts'
import { inputOf, markNotWritten, timestampOf } from '../plain-records/append-records.ts'
import type { ServiceContext } from '../service-context.ts'
import type { IndexSurvey } from './index-survey.ts'
import { type AppendRequest, type KeyRequest, type KeyResponse, requestBytes } from './key-request.ts'

/** Room for the header of a batch, so that a small one is allocated once. */
const BATCH_SPARE_BYTES = 128

export class LocalKeys {
  /** The requests that this broker has completed as the leader. */
  readonly counts: Record<KeyRequest['kind'] | 'conflict', number> = { get: 0, history: 0, append: 0, conflict: 0 }
  readonly #broker: ServiceContext
  readonly #survey: IndexSurvey

  constructor(broker: ServiceContext, survey: IndexSurvey) {
    this.#broker = broker
    this.#survey = survey
  }

  /** A leadership error has the metadata `written: 'no'` if the request can safely be repeated. */
  async run(topic: TopicImage, request: KeyRequest): Promise<KeyResponse> {
    const { errors } = this.#broker
    const { key } = request
    const partition = partitionForKey(key, topic.partitions.length)
    let outcome: ProduceOutcome
    try {
      if (compareHistories(request, topic) !== 'same' || (request.partition ?? partition) !== partition) {
        const text = `topic ${topic.name} now has another id or number of partitions`
        throw new StratalogError('UNKNOWN_TOPIC_ID', text, { topic: topic.name, partition })
      }
      let leader = this.#leaderOf(topic, partition, request)
      const readsKey = request.kind !== 'append' || request.condition !== null
      while (readsKey && !this.#survey.isUsable(leader.index.path)) {
        const error = await this.#survey.check(topic)
        if (error !== null) throw error
        leader = this.#leaderOf(topic, partition, request)
      }
      if (request.kind === 'get') {
        const record = await leader.get(key)
        this.counts.get++
        return {
          partition,
          records: record ? [record] : [],
          version: record?.offset ?? 'absent',
          nextVersion: null,
          written: null,
        }
      }
      if (request.kind === 'history') {
        const { records, nextVersion } = await leader.history(key, request.fromVersion, request.countMax)
        this.counts.history++
        const { completeFrom } = leader.index
        return { partition, records, version: 'absent', nextVersion, completeFrom, written: null }
      }
      outcome = await this.#append(leader, request)
    } catch (error) {
      if (isStratalogError(error, 'VERSION_CONFLICT')) this.counts.conflict++
      throw isStratalogError(error) ? markNotWritten(errors.of(error)) : error
    }
    if (outcome.kind === 'error') throw errors.of(outcome.error)
    this.counts.append++
    const { records } = request
    const version = records.at(-1)!.value == null ? 'absent' : outcome.baseOffset + records.length - 1
    return { partition, records: [], version, nextVersion: null, written: outcome }
  }

  #leaderOf(
    { name: topic, topicId, partitions }: TopicImage,
    partition: number,
    { leaderEpoch }: KeyRequest,
  ): KeyLeader {
    const { registry, keyIndexes } = this.#broker
    const replica = registry.get(topic, partition)
    // The registry follows the metadata with a delay.
    if (isStratalogError(replica) && replica.code !== 'UNKNOWN_TOPIC_OR_PARTITION') throw replica
    const state = isStratalogError(replica) ? null : replica.state()
    if (state?.kind === 'unavailable') throw state.error
    const leader = isStratalogError(replica) ? undefined : keyIndexes.of(replica)
    if (leader?.index.topicId !== topicId || leader.index.path.partitionCount !== partitions.length) {
      const text = `the key index of ${topic}-${partition} is not ready: ${keyIndexes.storeFailure ?? 'it is being opened'}`
      throw new StratalogError('KEY_INDEX_NOT_READY', text, { topic, partition })
    }
    if (leaderEpoch !== undefined && leaderEpoch !== leader.index.path.assertLeading()) {
      throw new StratalogError('FENCED_LEADER_EPOCH', undefined, { topic, partition })
    }
    return leader
  }

  #append(leader: KeyLeader, request: AppendRequest): Promise<ProduceOutcome> {
    const { topic, key, records, condition, producer } = request
    const { clock, produceTimeoutDefaultMs: timeoutMs } = this.#broker
    const bytes = requestBytes(request)
    // Each record repeats the key, so a small request can describe a huge batch.
    if (bytes > BATCH_BYTES_MAX) {
      throw new StratalogError(
        'MESSAGE_TOO_LARGE',
        `the records have ${bytes} bytes, more than max.message.bytes allows`,
        { topic },
      )
    }
    const builder = new RecordBatchBuilder({ initialBytes: bytes + BATCH_SPARE_BYTES })
    const nowMs = clock.nowMs()
    for (const [index, record] of records.entries())
      builder.append({ ...inputOf(record, timestampOf(record, index, nowMs)), key })
    const attemptId = producer && `${producer.producerId} ${producer.producerEpoch} ${producer.baseSequence}`
    const batch = builder.buildSync(producer ?? {})
    return leader.append({ key, batch, condition, attemptId, isRetry: producer?.isRetry === true, timeoutMs })
  }
}
