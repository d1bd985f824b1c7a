/** A test member of a consumer group. It sends the classic group protocol's requests without a client library. */
import {
  type Draft,
  FindCoordinator,
  Heartbeat,
  JoinGroup,
  type JoinGroupRequest,
  type JoinGroupResponse,
  KafkaWriter,
  LeaveGroup,
  type MessageType,
  OffsetCommit,
  SyncGroup,
} from '@stratalog/kafka'
import { ConsumerProtocolAssignment, ConsumerProtocolSubscription } from '@stratalog/kafka/records'
import { withRetries } from '../../../with-retries.ts'
import { RawConnection } from './raw-connection.ts'
import type { RequestTarget } from './request-case.ts'

const SESSION_TIMEOUT_MS = 10_000
const REBALANCE_TIMEOUT_MS = 10_000
const UNKNOWN_MEMBER_ID = 25
const MEMBER_ID_REQUIRED = 79
const CONSUMER_PROTOCOL_VERSION = 0

/** Encodes a message as Kafka's own consumers do: its first field is its version. */
function encodeVersioned<Message>(type: MessageType<Message>, message: Draft<Message>): Buffer {
  const writer = new KafkaWriter()
  writer.int16(CONSUMER_PROTOCOL_VERSION)
  type.write(writer, CONSUMER_PROTOCOL_VERSION, message)
  return Buffer.concat(writer.finish())
}

export function subscriptionTo(topics: readonly string[]): Buffer {
  return encodeVersioned(ConsumerProtocolSubscription, { topics, userData: null })
}

export function assignmentOf(topic: string, partitions: readonly number[]): Buffer {
  return encodeVersioned(ConsumerProtocolAssignment, { assignedPartitions: [{ topic, partitions }], userData: null })
}

const PROTOCOL = { name: 'range', metadata: subscriptionTo(['committed']) }

export class GroupMember implements Disposable {
  readonly #connection: RawConnection
  readonly #groupId: string
  memberId = ''
  generationId = -1

  private constructor(connection: RawConnection, groupId: string) {
    this.#connection = connection
    this.#groupId = groupId
  }

  /** Connects once the coordinator is available. A new cluster must first create its offsets topic. */
  static async open({ address, connection }: RequestTarget, groupId: string): Promise<GroupMember> {
    await withRetries(async () => {
      const { errorCode } = await connection.call(FindCoordinator, 2, { key: groupId })
      if (errorCode !== 0) throw new Error(`FindCoordinator: ${errorCode}`)
      const heartbeatResponse = await connection.call(Heartbeat, 0, { groupId, generationId: 0, memberId: 'nobody' })
      if (heartbeatResponse.errorCode !== UNKNOWN_MEMBER_ID)
        throw new Error(`Heartbeat: ${heartbeatResponse.errorCode}`)
    })
    return new GroupMember(await RawConnection.open(address), groupId)
  }

  /** Sends one JoinGroup request, and keeps the member id if the response has one. */
  async tryJoin(request: Draft<JoinGroupRequest> = {}, version = 7): Promise<JoinGroupResponse> {
    const timeouts = { sessionTimeoutMs: SESSION_TIMEOUT_MS, rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS }
    const identity = { groupId: this.#groupId, memberId: this.memberId }
    const protocolFields = { protocolType: 'consumer', protocols: [PROTOCOL] }
    const joined = await this.#connection.call(JoinGroup, version, {
      ...timeouts,
      ...identity,
      ...protocolFields,
      ...request,
    })
    if (joined.memberId !== '') this.memberId = joined.memberId
    if (joined.errorCode === 0) this.generationId = joined.generationId
    return joined
  }

  /** Joins as clients do, retrying with the member id from the first response. */
  async join(request: Draft<JoinGroupRequest> = {}, version = 7): Promise<JoinGroupResponse> {
    const first = await this.tryJoin(request, version)
    return first.errorCode === MEMBER_ID_REQUIRED ? this.tryJoin(request, version) : first
  }

  /** Returns the error code and this member's assignment. The leader passes `assignments`, by member id. */
  async sync(assignments: Readonly<Record<string, string | Buffer>> = {}): Promise<readonly [number, string]> {
    const list = Object.entries(assignments).map(([memberId, text]) => ({ memberId, assignment: Buffer.from(text) }))
    const response = await this.#connection.call(SyncGroup, 3, { ...this.#identity(), assignments: list })
    return [response.errorCode, response.assignment.toString()]
  }

  async heartbeat(overrides: { readonly memberId?: string; readonly generationId?: number } = {}): Promise<number> {
    return (await this.#connection.call(Heartbeat, 3, { ...this.#identity(), ...overrides })).errorCode
  }

  async commit(topic: string, committedOffset: number, overrides: object = {}): Promise<number | undefined> {
    const { generationId, ...identity } = this.#identity()
    const topics = [{ name: topic, partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: 'note' }] }]
    const request = { ...identity, generationIdOrMemberEpoch: generationId, topics, ...overrides }
    return (await this.#connection.call(OffsetCommit, 7, request)).topics[0]?.partitions[0]?.errorCode
  }

  async leave(memberId: string = this.memberId): Promise<readonly [number, number | undefined]> {
    const response = await this.#connection.call(LeaveGroup, 3, { groupId: this.#groupId, members: [{ memberId }] })
    return [response.errorCode, response.members[0]?.errorCode]
  }

  [Symbol.dispose](): void {
    this.#connection[Symbol.dispose]()
  }

  #identity() {
    return { groupId: this.#groupId, memberId: this.memberId, generationId: this.generationId }
  }
}
