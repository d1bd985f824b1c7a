/**
 * Adds the bucket to the plan of a disaster recovery. The broker that is to hold a partition reads its history, which
 * shows that it can continue from there.
 */

import { isStratalogError, mapConcurrently, StratalogError } from '@stratalog/proto'
import { historyModeOf } from '../../config/remote-storage-rules.ts'
import { resolveTopicConfig, type TopicDefaults } from '../../config/topic-config.ts'
import { withBucket } from '../../controller/recovery/recovery-planner.ts'
import type { HistorySurvey, PartitionPlan } from '../../controller/recovery/recovery-types.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { isInternalTopic } from '../../metadata/topic-name.ts'
import type { ReplicaSurvey } from '../../partition/replica-survey.ts'
import { isUnknownRequest, type PeerRequests } from '../../peer/peer-requests.ts'
import { resultOrError } from '../../runtime/result-or-error.ts'
import { FENCE_BUCKET, SURVEY_HISTORY, type SurveyedHistory } from './peer-requests.ts'

const IN_FLIGHT_MAX = 32
const HINT =
  "Make the bucket available, with the brokers' usual remote.storage settings, and plan again. With --ignore-bucket, the recovery gives up the records that only the bucket has."

export class HistorySurveys {
  readonly #requests: PeerRequests
  readonly #topicDefaults: TopicDefaults

  constructor(requests: PeerRequests, topicDefaults: TopicDefaults) {
    this.#requests = requests
    this.#topicDefaults = topicDefaults
  }

  /**
   * Errors: BUCKET_REQUEST_REJECTED if a history cannot be read, or is missing although a replica knows of it.
   * @param surveys the stored replicas of each surviving broker.
   * @param fencingBrokerId if set, this broker fences the bucket before the first history is read.
   */
  async addTo(
    plans: readonly PartitionPlan[],
    image: MetadataImage,
    surveys: ReadonlyMap<number, readonly ReplicaSurvey[]>,
    fencingBrokerId?: number,
  ): Promise<PartitionPlan[]> {
    const lastEpochs = new Map<string, number>()
    const withHistory = new Set<string>()
    for (const [brokerId, replicas] of surveys) {
      for (const { topicId, partition, lastEpoch, longerCopy, hasHistory } of replicas) {
        lastEpochs.set(`${topicId}/${partition}/${brokerId}`, Math.max(lastEpoch, longerCopy?.lastEpoch ?? 0))
        if (hasHistory) withHistory.add(`${topicId}/${partition}`)
      }
    }
    let fencing: Promise<null> | undefined
    const results = [...plans]
    await mapConcurrently([...plans.entries()], IN_FLIGHT_MAX, async ([index, plan]) => {
      const { topic, topicId, partition, brokerId, sourceGeneration } = plan
      const config = resolveTopicConfig(image.topicsById.get(topicId)!.configs, this.#topicDefaults)
      const isExpected = withHistory.has(`${topicId}/${partition}`)
      const mayExist = isExpected || (config.remoteStorage === 'true' && !isInternalTopic(topic))
      if (!mayExist || historyModeOf(config) === 'delete') return
      if (fencingBrokerId !== undefined) {
        fencing ??= this.#requests.send(fencingBrokerId, FENCE_BUCKET, null)
        await fencing
      }
      const history = await this.#survey(plan, image)
      if (history === null && isExpected)
        throw unreadableError(plan, 'it has no manifest, although records were uploaded')
      const lastEpoch = sourceGeneration === null ? 0 : (lastEpochs.get(`${topicId}/${partition}/${brokerId}`) ?? 0)
      if (history !== null) results[index] = withBucket(plan, lastEpoch, history)
    })
    // No plan depends on the fence then, but it stops a site that is only cut off. The broker may have no bucket.
    if (fencingBrokerId !== undefined && fencing === undefined)
      await resultOrError(() => this.#requests.send(fencingBrokerId, FENCE_BUCKET, null))
    return results
  }

  async #survey(plan: PartitionPlan, image: MetadataImage): Promise<HistorySurvey | null> {
    try {
      return await this.#requests.send(plan.brokerId, SURVEY_HISTORY, historyOf(plan, image))
    } catch (error) {
      if (isUnknownRequest(error, SURVEY_HISTORY))
        throw unreadableError(plan, `broker ${plan.brokerId} has no remote.storage.url`)
      throw isStratalogError(error) ? unreadableError(plan, error.message) : error
    }
  }
}

function historyOf({ topicId, partition }: PartitionPlan, image: MetadataImage): SurveyedHistory {
  const { name, originalName, origin } = image.topicsById.get(topicId)!
  const clusterId = image.clusterId!
  const own = { clusterId, directoryName: originalName ?? name, topicId, partition }
  const stamp = origin?.partitions[partition]?.pointer.stamp
  if (origin === undefined || stamp === undefined) return own
  const { directoryName } = origin
  return { ...own, origin: { clusterId: origin.clusterId ?? clusterId, directoryName, topicId: origin.topicId, stamp } }
}

function unreadableError({ topic, partition }: PartitionPlan, reason: string): StratalogError {
  const message = `the bucket may have records of ${topic}-${partition} that no replica has, but cannot be read: ${reason}`
  return new StratalogError('BUCKET_REQUEST_REJECTED', message, { topic, partition, hint: HINT })
}
