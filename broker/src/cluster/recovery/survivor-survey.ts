/** Collects the state of the surviving brokers' replicas, and serves this broker's. It needs no metadata quorum. */
import { mapConcurrently } from '@stratalog/proto'
import { resolveTopicConfig, type TopicDefaults } from '../../config/topic-config.ts'
import type { PartitionFilter } from '../../controller/recovery/recovery-planner.ts'
import type { MetadataSurvey } from '../../controller/recovery/recovery-types.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { isFenced } from '../../metadata/recovery-state.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import { openingError } from '../../partition/partition-errors.ts'
import type { ReplicaSurvey } from '../../partition/replica-survey.ts'
import { sleepOn } from '../../runtime/clock.ts'
import type { BrokerContext } from '../broker-context.ts'
import { SURVEY_METADATA, SURVEY_REPLICAS, type SurveyedTopic } from './peer-requests.ts'

/** How long brokers get to connect before they count as lost. */
const CONNECT_WAIT_MS = 5000
const CONNECT_POLL_MS = 100
const CONCURRENT_TOPICS_MAX = 8

export interface SurvivorSurveyOptions {
  readonly topicDefaults: TopicDefaults
  /** Describes this broker's replica of the metadata log. */
  readonly surveyMetadata: () => MetadataSurvey
  readonly isUp: (brokerId: number) => boolean
}

export class SurvivorSurvey {
  readonly #context: BrokerContext
  readonly #options: SurvivorSurveyOptions
  /** When this broker first took part in a survey. */
  #firstSurveyAtMs: number | null = null

  constructor(context: BrokerContext, options: SurvivorSurveyOptions) {
    this.#context = context
    this.#options = options
    context.requests.serve(SURVEY_METADATA, () => {
      this.#startWaiting()
      return options.surveyMetadata()
    })
    context.requests.serve(SURVEY_REPLICAS, (topics) => this.#surveyLocal(topics))
  }

  /**
   * Describes the metadata replicas of the brokers that are up, including this one. A broker that is up but does not
   * respond fails the survey, because it must not count as lost.
   */
  async metadataReplicas(): Promise<Map<number, MetadataSurvey>> {
    const { brokerId, clock, image, requests } = this.#context
    const isUp = (id: number): boolean => id === brokerId || this.#options.isUp(id)
    const memberIds = (): number[] =>
      [...image().brokers.values()].filter((broker) => !isFenced(image(), broker)).map((broker) => broker.brokerId)
    const deadlineMs = this.#startWaiting() + CONNECT_WAIT_MS
    while (!memberIds().every(isUp) && clock.monotonicMs() < deadlineMs) await sleepOn(clock, CONNECT_POLL_MS)
    return await collect(memberIds().filter(isUp), (id) => requests.send(id, SURVEY_METADATA, null))
  }

  /** Describes the replicas that each of these brokers stores, whether or not `image` assigns them to it. */
  partitionReplicas(
    image: MetadataImage,
    brokerIds: readonly number[],
    isSelected: PartitionFilter,
  ): Promise<Map<number, readonly ReplicaSurvey[]>> {
    return collect(brokerIds, (brokerId) => {
      const topics = [...image.topicsById.values()].map(({ name, topicId, configs, partitions }) => ({
        topic: name,
        topicId,
        configs: Object.fromEntries(configs),
        partitions: partitions.filter((each) => isSelected(name, each.partition)).map(({ partition }) => partition),
      }))
      return this.#context.requests.send(brokerId, SURVEY_REPLICAS, topics)
    })
  }

  /** Returns the time since which this broker has been waiting for the others to connect. */
  #startWaiting(): number {
    this.#firstSurveyAtMs ??= this.#context.clock.monotonicMs()
    return this.#firstSurveyAtMs
  }

  async #surveyLocal(topics: readonly SurveyedTopic[]): Promise<ReplicaSurvey[]> {
    const surveys: ReplicaSurvey[][] = []
    await mapConcurrently(topics, CONCURRENT_TOPICS_MAX, async ({ configs, partitions, ...name }) => {
      const config = resolveTopicConfig(new Map(Object.entries(configs)), this.#options.topicDefaults)
      // A coordinator cannot start from a log with a corrupt batch. Other logs may be too large to verify.
      const surveyed = { ...name, config, verifiesLog: isInternalTopic(name.topic) }
      const described = this.#context.registry.survey(surveyed, partitions).catch((error: unknown) => {
        throw openingError(error, { topic: name.topic, partition: partitions[0] ?? 0 })
      })
      surveys.push(await described)
    })
    return surveys.flat()
  }
}

async function collect<Survey>(
  brokerIds: readonly number[],
  request: (brokerId: number) => Promise<Survey>,
): Promise<Map<number, Survey>> {
  const sorted = brokerIds.toSorted((a, b) => a - b)
  return new Map(await Promise.all(sorted.map(async (id) => [id, await request(id)] as const)))
}
