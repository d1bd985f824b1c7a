/**
 * Operations that only a partition's leader can perform. Any broker can call them; the leader may be local or remote.
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { Partition } from '../partition/partition.ts'
import type { DeletionOutcome } from '../partition/record-deletion.ts'
import type { PeerRequestType } from '../peer/peer-requests.ts'
import type { ReplicaState } from '../replication/group-members.ts'
import { brokerOfNode } from '../replication/raft-ids.ts'
import type { BrokerContext } from './broker-context.ts'
import type { DeleteRecordsRequest, PartitionLeaders, TopicIdPartition } from './cluster-types.ts'
import { waitForCluster } from './cluster-wait.ts'
import { eligibleLeaders } from './eligible-leaders.ts'
import { DELETE_RECORDS, LOG_POSITIONS, REPLICATED_END, TRANSFER_LEADER } from './peer-requests.ts'

type Context = Pick<BrokerContext, 'brokerId' | 'clock' | 'image' | 'registry' | 'requests'>

/** Timeout from the start of a transfer until this broker sees the new leader. */
const TRANSFER_TIMEOUT_MS = 5000

export class LeaderRequests {
  readonly #context: Context
  readonly #leaders: PartitionLeaders

  constructor(context: Context, leaders: PartitionLeaders) {
    this.#context = context
    this.#leaders = leaders
    const { requests } = context
    requests.serve(TRANSFER_LEADER, (request) => ({ chosen: this.#beginTransfer(request, request.toBrokerId) }))
    requests.serve(DELETE_RECORDS, (request) => this.#deleteLocally(request))
    requests.serve(REPLICATED_END, (partition) => {
      const replica = this.#replicaOf(partition)
      return replica === null || replica instanceof StratalogError ? 0 : replica.compaction.replicatedEnd
    })
  }

  /**
   * Sends a request to a partition's leader, which may be this broker. Errors: LEADER_NOT_AVAILABLE, and any error of
   * PeerRequests.send.
   */
  async sendToLeader<Request, Response>(
    partition: TopicIdPartition,
    type: PeerRequestType<Request, Response>,
    request: Request,
  ): Promise<Response> {
    const { leaderId } = this.#leaders.leaderOf(partition.topicId, partition.partition)
    if (leaderId === null) throw this.#error('LEADER_NOT_AVAILABLE', partition, 'the partition has no leader')
    return await this.#context.requests.send(leaderId, type, request)
  }

  deleteRecords(request: DeleteRecordsRequest): Promise<DeletionOutcome> {
    return this.sendToLeader(request, DELETE_RECORDS, request)
  }

  /** Returns an offset below which every replica has all records on disk; 0 if no leader responds. */
  async replicatedEnd(partition: TopicIdPartition): Promise<number> {
    return (await nullOnError(this.sendToLeader(partition, REPLICATED_END, partition))) ?? 0
  }

  /** Returns the leader's first readable offset; 0 if this broker is the leader or no leader responds. */
  async leaderLogStart({ topicId, partition }: TopicIdPartition): Promise<number> {
    if (this.#leaders.leaderOf(topicId, partition).leaderId === this.#context.brokerId) return 0
    const query = { topicId, partition, offset: null, timestampMs: null }
    const positions = await nullOnError(this.sendToLeader(query, LOG_POSITIONS, [query]))
    return positions?.[0]?.logStartOffset ?? 0
  }

  async transferLeadership(topicId: string, partition: number, toBrokerId: number | null): Promise<void> {
    const request = { topicId, partition, toBrokerId }
    const { chosen } = await this.sendToLeader(request, TRANSFER_LEADER, request)
    const hasMoved = (): boolean => this.#leaders.leaderOf(topicId, partition).leaderId === chosen
    if (await waitForCluster(this.#leaders, this.#context.clock, hasMoved, TRANSFER_TIMEOUT_MS)) return
    const text = `broker ${chosen} did not take over within ${TRANSFER_TIMEOUT_MS} ms`
    throw this.#error('REQUEST_TIMED_OUT', request, text)
  }

  async #deleteLocally(request: DeleteRecordsRequest): Promise<DeletionOutcome> {
    const replica = this.#replicaOf(request)
    if (replica === null) throw this.#error('UNKNOWN_TOPIC_ID', request, 'the topic was deleted')
    if (replica instanceof StratalogError) throw replica
    return await replica.deleteRecords(request.beforeOffset, request.validateOnly)
  }

  /** Starts a leadership transfer at the leader. Returns the id of the broker that takes over. */
  #beginTransfer(partition: TopicIdPartition, toBrokerId: number | null): number {
    const { image, brokerId } = this.#context
    const replica = this.#replicaOf(partition)
    if (replica === null || replica instanceof StratalogError || !replica.isServing) {
      throw this.#error('NOT_LEADER_OR_FOLLOWER', partition, 'this broker does not lead the partition')
    }
    if (toBrokerId === brokerId) return brokerId
    const replicaStates = replica.replicaStates()
    const findOnBroker = (id: number | null | undefined, states: readonly ReplicaState[]): ReplicaState | undefined =>
      states.find(({ nodeId }) => brokerOfNode(nodeId) === id)
    const eligible = eligibleLeaders(replicaStates, brokerId).filter(({ nodeId }) => brokerOfNode(nodeId) !== brokerId)
    const preferredBrokerId = image().topicsById.get(partition.topicId)?.partitions[partition.partition]?.replicas[0]
      ?.brokerId
    const chosen =
      toBrokerId === null
        ? (findOnBroker(preferredBrokerId, eligible) ?? eligible[0])
        : findOnBroker(toBrokerId, eligible)
    if (chosen === undefined && toBrokerId === null)
      throw this.#error(
        'ELIGIBLE_LEADERS_NOT_AVAILABLE',
        partition,
        'no other replica is alive, caught up with the leader and on a working disk',
      )
    if (chosen === undefined) {
      const reason = ineligibilityReason(findOnBroker(toBrokerId, replicaStates))
      throw this.#error('INELIGIBLE_REPLICA', partition, `broker ${toBrokerId} cannot lead: ${reason}`)
    }
    if (replica.transferLeadership(chosen.nodeId).kind !== 'started') {
      throw this.#error('LEADER_NOT_AVAILABLE', partition, 'leadership is already being transferred')
    }
    return brokerOfNode(chosen.nodeId)
  }

  /** This broker's replica; null when it has none. */
  #replicaOf({ topicId, partition }: TopicIdPartition): Partition | StratalogError | null {
    const topic = this.#context.image().topicsById.get(topicId)
    return topic === undefined ? null : this.#context.registry.get(topic.name, partition)
  }

  #error(code: StratalogError['code'], { topicId, partition }: TopicIdPartition, message: string): StratalogError {
    const topic = this.#context.image().topicsById.get(topicId)?.name ?? topicId
    return new StratalogError(code, message, { topic, partition })
  }
}

/**
 * Turns a StratalogError into null, for example if the queried broker is unreachable or its release does not support
 * the request.
 */
export async function nullOnError<Response>(response: Promise<Response>): Promise<Response | null> {
  try {
    return await response
  } catch (error) {
    if (isStratalogError(error)) return null
    throw error
  }
}

function ineligibilityReason(state: ReplicaState | undefined): string {
  if (state === undefined) return 'it holds no replica'
  if (state.role !== 'voter') return 'its replica is still catching up'
  if (!state.isLive) return 'it does not respond'
  if ((state.disk ?? 'good') !== 'good') return 'its disk is slow or failing'
  return state.isCaughtUp ? 'too few replicas with working disks could elect it' : 'its replica is behind'
}
