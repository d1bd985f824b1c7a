/** Requests intact copies of corrupt batches from other brokers, and serves their requests. */

import { join } from 'node:path'
import * as v from '@badrap/valita'
import { StratalogError } from '@stratalog/proto'
import { quorumOf } from '../controller/commands.ts'
import { type BatchQuery, type IntactBatches, readIntactBatches } from '../log/repair/batch-source.ts'
import { wholeNumber } from '../metadata/metadata-codec.ts'
import { METADATA_TOPIC, METADATA_TOPIC_ID } from '../metadata/metadata-topic.ts'
import type { CopiesResponse, RepairedPartition, RepairPeers, RepairTotals } from '../partition/batch-repair.ts'
import type { Partition } from '../partition/partition.ts'
import { replicaDirectoryNames } from '../partition/replica-directory.ts'
import { type BodyCodec, jsonBody, type PeerRequestType } from '../peer/peer-requests.ts'
import { nodeOfReplica } from '../replication/raft-ids.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { type FileSystem, fileErrorCode } from '../storage/file-system.ts'
import type { BrokerContext } from './broker-context.ts'
import { nullOnError } from './leader-requests.ts'

/** Limit on the size of a response, unless a single batch is larger. */
const RESPONSE_BYTES_MAX = 8 * 1024 * 1024
/** Limit on the requests that are served concurrently, which bounds their memory. */
const CONCURRENT_READS_MAX = 2
const NO_BATCHES: Buffer = Buffer.alloc(0)

interface CopiesRequest extends RepairedPartition {
  readonly query: BatchQuery | null
}

/** One byte, 1 if the replica is healthy, followed by the batches. */
const COPIES_BODY: BodyCodec<CopiesResponse> = {
  encode: ({ isHealthy, batches }) => Buffer.concat([Buffer.of(Number(isHealthy)), batches]),
  decode: (bytes) => ({ isHealthy: bytes.readUInt8(0) === 1, batches: bytes.subarray(1) }),
}

const count = wholeNumber(0)

/** Requests intact batches from a replica, which need not be open. */
export const BATCH_COPIES: PeerRequestType<CopiesRequest, CopiesResponse> = {
  kind: 'batch-copies',
  timeoutMs: 5000,
  request: jsonBody(
    v.object({
      topic: v.string(),
      topicId: v.string(),
      partition: count,
      query: v.object({ offset: count, endOffset: count.nullable(), maxBytes: count }).nullable(),
    }),
  ),
  response: COPIES_BODY,
}

export interface ClusterRepairPeersOptions {
  readonly fileSystem: FileSystem
  readonly topicsDirectory: string
  readonly metadataDirectory: string
  /** This broker's replica of the metadata log; null while it is not open. */
  readonly metadataReplica: () => Partition | null
  /** The brokers whose addresses are known, from the metadata or the settings. */
  readonly knownBrokerIds: () => Iterable<number>
  /** The number of controllers in the last known metadata; 0 if there is none. */
  readonly controllerCount: () => number
}

type Context = Pick<BrokerContext, 'brokerId' | 'image' | 'registry' | 'requests'>

export class ClusterRepairPeers implements RepairPeers {
  readonly totals: RepairTotals = { repairCount: 0, fetchedBytes: 0 }
  readonly #context: () => Context
  readonly #options: ClusterRepairPeersOptions
  readonly #reads = new Semaphore(CONCURRENT_READS_MAX)

  /** @param context is not called before the broker starts, because the replica registry depends on this object. */
  constructor(context: () => Context, requests: Context['requests'], options: ClusterRepairPeersOptions) {
    this.#context = context
    this.#options = options
    requests.serve(BATCH_COPIES, (request) => this.#reads.run(() => this.#serve(request)))
  }

  peersOf({ topicId, partition }: RepairedPartition): ReturnType<RepairPeers['peersOf']> {
    const { brokerId, image } = this.#context()
    const isOther = (id: number): boolean => id !== brokerId
    if (topicId === METADATA_TOPIC_ID) {
      // Every broker has a replica. Without any metadata, the known brokers are the controllers from the settings.
      const brokerIds = [...this.#options.knownBrokerIds()].filter(isOther)
      const controllerCount = this.#options.controllerCount() || brokerIds.length + 1
      return { brokerIds, majority: Math.min(quorumOf(controllerCount), brokerIds.length) }
    }
    const { replicas = [], target = null, standbys = [] } = image().topicsById.get(topicId)?.partitions[partition] ?? {}
    // Standbys come last, because their copies cross the link between the sites.
    const brokerIds = new Set([...replicas, ...(target ?? []), ...standbys].map((replica) => replica.brokerId))
    const isVoter = replicas.some((replica) => replica.brokerId === brokerId)
    return { brokerIds: [...brokerIds].filter(isOther), majority: isVoter ? quorumOf(replicas.length) : 1 }
  }

  fetchCopies(
    brokerId: number,
    partition: RepairedPartition,
    query: BatchQuery | null,
  ): Promise<CopiesResponse | null> {
    return nullOnError(this.#context().requests.send(brokerId, BATCH_COPIES, { ...partition, query }))
  }

  async #serve({ query, ...partition }: CopiesRequest): Promise<CopiesResponse> {
    const read = query === null ? null : await this.#read(partition, query)
    return { batches: read?.batches ?? NO_BATCHES, isHealthy: read?.isCorrupt !== true && this.#isHealthy(partition) }
  }

  /** Reads from the replica or, if it lacks the batches, from an abandoned replica that has not been removed yet. */
  async #read(partition: RepairedPartition, query: BatchQuery): Promise<IntactBatches> {
    const { fileSystem, topicsDirectory, metadataDirectory } = this.#options
    const parent = partition.topic === METADATA_TOPIC ? metadataDirectory : topicsDirectory
    const boundedQuery = { ...query, maxBytes: Math.min(query.maxBytes, RESPONSE_BYTES_MAX) }
    let isCorrupt = false
    try {
      for (const name of await replicaDirectoryNames(fileSystem, parent, partition)) {
        const read = await readIntactBatches(fileSystem, join(parent, name), boundedQuery)
        isCorrupt ||= read.isCorrupt
        if (read.batches.length > 0) return { batches: read.batches, isCorrupt }
      }
    } catch (cause) {
      if (fileErrorCode(cause) === null) throw cause
      throw new StratalogError('STORAGE_ERROR', `the batches of ${partition.topic} cannot be read`, { cause })
    }
    return { batches: NO_BATCHES, isCorrupt }
  }

  #isHealthy({ topic, topicId, partition }: RepairedPartition): boolean {
    const { brokerId, registry } = this.#context()
    const replica =
      topicId === METADATA_TOPIC_ID
        ? this.#options.metadataReplica()
        : registry.get(topic, partition, Buffer.from(topicId, 'hex'))
    if (replica === null || replica instanceof StratalogError) return false
    if (replica.anyReplicaState().kind !== 'serving' || replica.problem()?.code === 'PARTITION_DAMAGED') return false
    const { generation, members } = replica.describe()
    return members.voters.includes(nodeOfReplica({ brokerId, generation }))
  }
}
