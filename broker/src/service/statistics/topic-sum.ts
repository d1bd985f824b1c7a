/** Sums the traffic, size and health of one topic's partitions on a broker. */
import type { MetadataImage, PartitionImage } from '../../metadata/metadata-image.ts'
import { requiredReplicaCount } from '../../metadata/recovery-state.ts'
import type { Partition } from '../../partition/partition.ts'
import { roundForDisplay, type TopicRow } from './peer-requests.ts'
import type { Rates } from './traffic-rates.ts'

export class TopicSum {
  readonly topic: string
  recordCount = 0
  readonly #topicId: Buffer
  readonly #image: MetadataImage
  readonly #partitions: readonly PartitionImage[]
  #leaderCount = 0
  #logBytes = 0
  #unhealthyPartitionCount = 0
  #recordsIn = 0
  #bytesIn = 0
  #bytesOut = 0

  constructor({ topic, topicId }: Pick<Partition, 'topic' | 'topicId'>, image: MetadataImage) {
    this.topic = topic
    this.#topicId = topicId
    this.#image = image
    this.#partitions = image.topicsByName.get(topic)?.partitions ?? []
  }

  /** Whether there is nothing to report, which is common because most topics are led by other brokers. */
  get isEmpty(): boolean {
    return this.#leaderCount === 0 && this.#recordsIn === 0 && this.#bytesOut === 0
  }

  add(partition: Partition, { recordsIn, bytesIn, bytesOut }: Rates): void {
    this.#recordsIn += recordsIn
    this.#bytesIn += bytesIn
    this.#bytesOut += bytesOut
    if (!partition.isServing) return
    const { underReplicated, diskFull, hasDiskSpace, replicas, logBytes, recordCount } = partition.describe()
    this.recordCount += recordCount
    this.#leaderCount++
    this.#logBytes += logBytes
    const assigned = this.#partitions[partition.partition]
    const requiredCount = assigned === undefined ? 0 : requiredReplicaCount(this.#image, this.topic, assigned)
    const replicaCount = Math.min(requiredCount, assigned?.target?.length ?? Number.POSITIVE_INFINITY)
    if (underReplicated || diskFull || !hasDiskSpace || replicas.length < replicaCount) this.#unhealthyPartitionCount++
  }

  row(): TopicRow {
    const rates = [
      roundForDisplay(this.#recordsIn),
      roundForDisplay(this.#bytesIn),
      roundForDisplay(this.#bytesOut),
    ] as const
    return [this.#topicId.toString('hex'), this.#leaderCount, this.#logBytes, this.#unhealthyPartitionCount, ...rates]
  }
}
