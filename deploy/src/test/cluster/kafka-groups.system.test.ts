/**
 * Groups of Kafka clients on three broker processes: their coordinator is killed, and a service moves to another
 * protocol.
 */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { KafkaWireClient } from '@stratalog/broker/testing'
import { createConsumer } from '@stratalog/consumer'
import {
  FindCoordinator,
  Heartbeat,
  JoinGroup,
  KAFKA_ERRORS,
  KafkaReader,
  KafkaWriter,
  LeaveGroup,
  type MessageType,
  OffsetCommit,
  OffsetFetch,
  SyncGroup,
} from '@stratalog/kafka'
import { ConsumerProtocolAssignment, ConsumerProtocolSubscription } from '@stratalog/kafka/records'
import { ProcessCluster } from './process-cluster.ts'

const TOPIC = 'orders'
const PARTITIONS = [0, 1, 2]

/** A classic member that reads nothing, and keeps its connection to the coordinator. */
class Member {
  readonly #cluster: ProcessCluster
  readonly #groupId: string
  #client: KafkaWireClient | null = null
  memberId = ''
  generationId = -1

  constructor(cluster: ProcessCluster, groupId: string) {
    this.#cluster = cluster
    this.#groupId = groupId
  }

  /**
   * Looks for the coordinator, wherever it is now.
   * @returns its broker id.
   */
  async connect(): Promise<number> {
    for (const { address } of this.#cluster.brokers) {
      try {
        using any = await KafkaWireClient.connect(address)
        const { coordinators } = await any.call(FindCoordinator, 6, { coordinatorKeys: [this.#groupId] })
        const { errorCode, nodeId, host, port } = coordinators[0]!
        if (errorCode !== 0) continue
        this.#client?.[Symbol.dispose]()
        this.#client = await KafkaWireClient.connect(`${host}:${port}`)
        return nodeId
      } catch {
        // This broker is down.
      }
    }
    throw new Error('no broker names the coordinator')
  }

  /**
   * Joins as a Kafka client does: after an error it looks up the coordinator again, which may have moved, and retries.
   * @returns the partitions that it is assigned.
   */
  async join(): Promise<readonly number[]> {
    let assigned: readonly number[] = []
    await this.#cluster.until(async () => {
      await this.connect()
      assigned = await this.#joinOnce()
      return true
    }, 'the member does not join')
    return assigned
  }

  async #joinOnce(): Promise<readonly number[]> {
    const groupId = this.#groupId
    const subscription = encode(ConsumerProtocolSubscription, { topics: [TOPIC] })
    const protocols = [{ name: 'range', metadata: subscription }]
    const request = {
      groupId,
      sessionTimeoutMs: 30_000,
      rebalanceTimeoutMs: 30_000,
      protocolType: 'consumer',
      protocols,
    }
    let joined = await this.client.call(JoinGroup, 9, { ...request, memberId: this.memberId })
    if (joined.errorCode === KAFKA_ERRORS.MEMBER_ID_REQUIRED) {
      this.memberId = joined.memberId
      joined = await this.client.call(JoinGroup, 9, { ...request, memberId: this.memberId })
    }
    if (joined.errorCode === KAFKA_ERRORS.UNKNOWN_MEMBER_ID) this.memberId = ''
    assert.equal(joined.errorCode, 0)
    this.memberId = joined.memberId
    this.generationId = joined.generationId
    const all = { assignedPartitions: [{ topic: TOPIC, partitions: PARTITIONS }] }
    const assignments =
      joined.leader === this.memberId
        ? [{ memberId: this.memberId, assignment: encode(ConsumerProtocolAssignment, all) }]
        : []
    const { errorCode, assignment } = await this.client.call(SyncGroup, 4, { ...this.identity, assignments })
    assert.equal(errorCode, 0)
    const reader = new KafkaReader(assignment)
    const { assignedPartitions } = ConsumerProtocolAssignment.read(reader, reader.int16())
    return assignedPartitions.flatMap(({ partitions }) => partitions)
  }

  async beat(): Promise<number> {
    return (await this.client.call(Heartbeat, 4, this.identity)).errorCode
  }

  async commit(committedOffset: number): Promise<number> {
    const { groupId, memberId, generationId } = this.identity
    const topics = [{ name: TOPIC, partitions: [{ partitionIndex: 0, committedOffset }] }]
    const request = { groupId, memberId, generationIdOrMemberEpoch: generationId, topics }
    return (await this.client.call(OffsetCommit, 9, request)).topics[0]!.partitions[0]!.errorCode
  }

  async committed(): Promise<number> {
    const topics = [{ name: TOPIC, partitionIndexes: [0] }]
    const { groups } = await this.client.call(OffsetFetch, 9, { groups: [{ groupId: this.#groupId, topics }] })
    return groups[0]!.topics[0]!.partitions[0]!.committedOffset
  }

  get client(): KafkaWireClient {
    assert.ok(this.#client !== null)
    return this.#client
  }

  get identity(): { readonly groupId: string; readonly memberId: string; readonly generationId: number } {
    return { groupId: this.#groupId, memberId: this.memberId, generationId: this.generationId }
  }

  [Symbol.dispose](): void {
    this.#client?.[Symbol.dispose]()
  }
}

function encode<Message>(type: MessageType<Message>, message: Parameters<MessageType<Message>['write']>[2]): Buffer {
  const writer = new KafkaWriter()
  writer.int16(0)
  type.write(writer, 0, message)
  return Buffer.concat(writer.finish())
}

describe('groups of Kafka clients', () => {
  let cluster: ProcessCluster
  before(async () => {
    cluster = await ProcessCluster.start(3, { 'group.initial.rebalance.delay.ms': '0' })
    await cluster.createTopic(TOPIC)
    await cluster.send(TOPIC, 30)
  })
  after(() => cluster[Symbol.asyncDispose]())

  it('a member leaves through a broker that no longer coordinates its group, as sarama does', async () => {
    using member = new Member(cluster, 'leaving')
    await member.join()
    const coordinatorId = await member.connect()
    using other = await KafkaWireClient.connect(cluster.brokers[coordinatorId % 3]!.address)
    const { groupId, memberId } = member.identity
    const { errorCode, members } = await other.call(LeaveGroup, 4, { groupId, members: [{ memberId }] })
    assert.deepEqual([errorCode, members[0]?.errorCode], [0, 0])
    assert.equal(await member.beat(), KAFKA_ERRORS.UNKNOWN_MEMBER_ID)
  })

  it('the coordinator is killed: the next one continues with the generation and the offsets', async () => {
    using member = new Member(cluster, 'billing')
    assert.deepEqual(await member.join(), PARTITIONS)
    assert.equal(await member.commit(7), 0)
    const killed = await member.connect()
    await cluster.broker(killed).kill()
    await cluster.until(async () => {
      await member.connect()
      return (await member.beat()) === 0
    }, 'the next coordinator does not know the member')
    assert.equal(await member.committed(), 7)
    assert.equal(await member.commit(8), 0)
    await cluster.restart(killed)
    await cluster.waitForPreferredLeaders()
  })

  it('a service migrates from Kafka clients to native clients one process at a time', async () => {
    using member = new Member(cluster, 'moving')
    assert.deepEqual(await member.join(), PARTITIONS)
    await using consumer = createConsumer(cluster.client)
    const subscription = await consumer.subscribe({ group: 'moving', topics: [TOPIC], from: 'earliest' })
    const read = new Set<number>()
    const reading = (async () => {
      for await (const { partition } of subscription) read.add(partition)
    })()
    await cluster.until(async () => {
      await member.connect()
      return (await member.beat()) === KAFKA_ERRORS.REBALANCE_IN_PROGRESS
    }, 'the member is not notified that another has joined')
    const kept = await member.join()
    assert.ok(kept.length > 0 && kept.length < PARTITIONS.length, `the member keeps partitions ${kept.join()}`)
    await cluster.until(
      async () => read.size === PARTITIONS.length - kept.length,
      () => `our consumer has read of ${[...read].join()}`,
    )
    assert.ok(kept.every((partition) => !read.has(partition)))
    await subscription.close()
    await reading
  })
})
