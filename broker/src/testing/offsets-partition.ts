/** Test fixtures: an in-memory replica of one offsets topic partition, and group members that send it heartbeats. */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import type {
  CommittedOffset,
  HeartbeatRequest,
  HeartbeatResponse,
} from '../coordinator/consumer-groups/group-types.ts'
import { type TopicCatalog, topicCatalogOf } from '../coordinator/consumer-groups/topic-catalog.ts'
import type { ActiveCoordinator } from '../coordinator/group-host/active-coordinator.ts'
import { GroupCoordinatorPartition } from '../coordinator/group-host/group-coordinator-partition.ts'
import { GroupRecordStore } from '../coordinator/group-host/group-record-store.ts'
import { TEST_GROUP_SETTINGS } from './default-settings.ts'
import { MemoryStore } from './disk/memory-store.ts'
import { MemoryLogCluster, type MemoryReplicatedLog } from './memory-replicated-log.ts'

export const TOPIC_ID: string = 'a'.repeat(32)
export const OFFSETS_TOPIC_ID: string = 'b'.repeat(32)
export const TOPICS: TopicCatalog = topicCatalogOf(1, [
  { name: 'orders', topicId: TOPIC_ID, partitionCount: 2, racks: null },
])
export const CHECKPOINT_BYTES = 4096

export interface Replica {
  readonly log: MemoryReplicatedLog
  readonly store: MemoryStore
  readonly partition: GroupCoordinatorPartition
  readonly warnings: string[]
}

interface ReplicaOptions {
  readonly store?: MemoryStore
  readonly log?: MemoryReplicatedLog
  readonly checkpointBytesMin?: number
  readonly applyMs?: number
  readonly topics?: TopicCatalog
  readonly catchUpMetadata?: () => Promise<void>
}

export async function openReplica(
  cluster: MemoryLogCluster,
  brokerId: number,
  clock: ManualClock,
  options: ReplicaOptions = {},
): Promise<Replica> {
  const { log = cluster.replica(brokerId), store = new MemoryStore(), checkpointBytesMin = 1e9, applyMs = 0 } = options
  const warnings: string[] = []
  const recordWarning = (_: object, message: string): number => warnings.push(message)
  const partition = await GroupCoordinatorPartition.open({
    topic: '__consumer_offsets',
    partition: 0,
    log,
    store: new GroupRecordStore(store, OFFSETS_TOPIC_ID, 0),
    config: TEST_GROUP_SETTINGS.config,
    checkpointBytesMin,
    applyDelayMs: applyMs,
    clock,
    topics: () => options.topics ?? TOPICS,
    catchUpMetadata: options.catchUpMetadata ?? (() => Promise.resolve()),
    onFatal: (error) => {
      throw error
    },
    logger: { info: () => undefined, warn: recordWarning, error: recordWarning },
  })
  await settled()
  return { log, store, partition, warnings }
}

/** Returns the active coordinator or, if there is none, a stub that fails every request with the partition's error. */
export function activeCoordinatorOf(partition: GroupCoordinatorPartition): ActiveCoordinator {
  const found = partition.active
  if (!(found instanceof StratalogError)) return found
  const reject = (): Promise<never> => Promise.reject(found)
  return { run: reject, heartbeat: reject } as unknown as ActiveCoordinator
}

export function heartbeatRequestOf(memberId: string, overrides: Partial<HeartbeatRequest> = {}): HeartbeatRequest {
  const base = { groupId: 'g', memberId, memberEpoch: 0, instanceId: '', subscription: null, owned: null }
  return { ...base, stalls: [], address: '', ...overrides }
}

export function join(partition: GroupCoordinatorPartition, groupId = 'g', memberId = 'm'): Promise<HeartbeatResponse> {
  const subscription = {
    topics: ['orders'],
    topicPattern: '',
    rack: '',
    clientId: 'c',
    rebalanceTimeoutMs: 0,
    sessionTimeoutMs: 0,
    assignor: '',
  }
  const request = heartbeatRequestOf(memberId, { groupId, subscription, owned: new Map() })
  return activeCoordinatorOf(partition).run(groupId, (shard, nowMs) => shard.heartbeat(request, nowMs))
}

/** A heartbeat in flight. `outcome` is null until it completes, and then holds the response or the error code. */
export class PendingHeartbeat {
  outcome: HeartbeatResponse | string | null = null
  #isDisconnected = false
  #onDisconnect: () => void = () => undefined

  constructor(partition: GroupCoordinatorPartition, request: HeartbeatRequest, maxWaitMs = 60_000) {
    const onGone = (listener: () => void): void => {
      this.#onDisconnect = listener
      if (this.#isDisconnected) listener()
    }
    activeCoordinatorOf(partition)
      .heartbeat(request, { maxWaitMs, onGone })
      .then(
        (response) => {
          this.outcome = response
        },
        (error: unknown) => {
          this.outcome = isStratalogError(error) ? error.code : String(error)
        },
      )
  }

  /** Simulates the sender disconnecting. */
  disconnect(): void {
    this.#isDisconnected = true
    this.#onDisconnect()
  }

  get response(): HeartbeatResponse | null {
    return typeof this.outcome === 'string' ? null : this.outcome
  }

  get partitions(): readonly number[] | null {
    return this.response?.assignment?.get(TOPIC_ID) ?? null
  }
}

/** Commits an offset without group membership. */
export function commit(
  partition: GroupCoordinatorPartition,
  offset: number,
  groupId = 'h',
): Promise<readonly CommittedOffset[]> {
  const offsets = [{ topicId: TOPIC_ID, partition: 0, offset, leaderEpoch: -1, metadata: '' }]
  return activeCoordinatorOf(partition).run(groupId, (shard, nowMs) =>
    shard.offsets.commit(groupId, null, offsets, nowMs),
  )
}

export async function fetchOffsets(partition: GroupCoordinatorPartition, groupId = 'h'): Promise<number[]> {
  const offsets = await activeCoordinatorOf(partition).run(groupId, (shard) => shard.offsets.fetch(groupId, null, null))
  return offsets.map(({ offset }) => offset)
}

export async function errorCodeOf(outcome: Promise<unknown>): Promise<string> {
  const error = await outcome.then(
    () => null,
    (thrown: unknown) => thrown,
  )
  return isStratalogError(error) ? error.code : String(error)
}

/** Returns the store's rows that hold group records, with their values in hex. */
export async function groupRowsOf(store: MemoryStore): Promise<Map<string, string>> {
  const rows = new Map<string, string>()
  for await (const [key, value] of store.iterate({ from: '', to: '~' })) {
    if (key.includes('/g/')) rows.set(key, value.toString('hex'))
  }
  return rows
}
export interface WaitingMember {
  readonly cluster: MemoryLogCluster
  readonly clock: ManualClock
  readonly partition: GroupCoordinatorPartition
  readonly replica: Replica
  readonly request: HeartbeatRequest
  readonly memberEpoch: number
  readonly waiting: PendingHeartbeat
}

/** Starts a leader with one group member. The member owns all partitions, and has a long-poll heartbeat pending. */
export async function startWithWaitingMember(maxWaitMs?: number): Promise<WaitingMember> {
  const cluster = new MemoryLogCluster()
  const clock = new ManualClock()
  const replica = await openReplica(cluster, 1, clock)
  const { partition } = replica
  cluster.elect(1)
  await settled()
  const { memberEpoch } = await join(partition)
  const request = heartbeatRequestOf('m', { memberEpoch, owned: new Map([[TOPIC_ID, [0, 1]]]) })
  const waiting = new PendingHeartbeat(partition, request, maxWaitMs)
  await settled()
  return { cluster, clock, partition, replica, request, memberEpoch, waiting }
}

/** Returns how long a member of the group `g` has been silent, according to the group's description. */
export function silentMs(partition: GroupCoordinatorPartition, memberId: string): Promise<number | undefined> {
  return activeCoordinatorOf(partition).run('g', (shard, nowMs) => {
    const description = shard.describe('g', nowMs)
    if (description instanceof StratalogError) return description
    const response = description.members.find((member) => member.memberId === memberId)?.silentMs
    return { records: [], response, wakes: [], events: [] }
  })
}
