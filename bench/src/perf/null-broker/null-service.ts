/**
 * The request handlers of the null broker, a benchmark stub that stores nothing. Every topic exists, and this broker
 * leads all partitions. A batch is acknowledged as soon as it is received.
 *
 * It uses the real broker's gRPC server, including the flow control windows and limits. Only the record count of each
 * batch is read, to assign offsets.
 */
import { createHash } from 'node:crypto'
import { ClientPort, createLogger, disabledAuthentication, GrpcServer } from '@stratalog/broker/testing'
import { MetadataService, ProduceService, stratalog } from '@stratalog/proto'
import { recordCountOf } from '@stratalog/proto/records'

const MIB = 1024 * 1024
const LIMITS = {
  connectionsMax: 1_000,
  streamsPerConnectionMax: 100,
  messageBytesMax: 64 * MIB,
  produceInFlightBytes: 64 * MIB,
  fetchOutstandingBytes: 64 * MIB,
}
const PRODUCE_DECODE_LIMITS = { bytesMax: LIMITS.messageBytesMax, entriesMax: 100_000 } as const
const HOST = '127.0.0.1'
const BROKER_ID = 1
const CLUSTER_ID = 'null'
const TOPIC_ID_BYTES = 16
const DURABILITY = stratalog.v1.Durability.DURABILITY_MEMORY

type Endpoint = stratalog.v1.BrokerEndpoint.$Properties

/** Serves on a free port; resolves with `host:port` once it accepts requests. */
export async function serveNullBroker(partitionCount: number): Promise<string> {
  const logger = createLogger({ level: 'warn', brokerId: BROKER_ID })
  const clientPort = new ClientPort(LIMITS, logger)
  const server = new GrpcServer({
    port: clientPort,
    logins: disabledAuthentication(),
    clock: { monotonicMs: () => performance.now(), every: () => () => undefined },
    limits: LIMITS,
    logger,
    onInvariantBroken: (error) => {
      throw error
    },
  })
  const { host, port } = await clientPort.listen({ host: HOST, port: 0 })
  const endpoint: Endpoint = { brokerId: BROKER_ID, host, port }
  server.unary(MetadataService.describeTopics, ({ topics }) => ({
    clusterId: CLUSTER_ID,
    brokers: [endpoint],
    topics: topics.map((name) => describeTopic(name, partitionCount, endpoint)),
  }))
  let nextProducerId = 1
  server.unary(ProduceService.initProducerId, () => ({ producerId: nextProducerId++, producerEpoch: 0 }))
  const nextOffsets = new Map<string, number>()
  server.bidirectional(
    ProduceService.produceStream,
    (call) => {
      call.onMessage(({ acks, batches }) => {
        const responses = batches.map((batch) => acknowledge(batch, nextOffsets))
        if (acks !== stratalog.v1.Acks.ACKS_NONE) call.write({ acks: responses }, responses.length)
      })
      call.onHalfClose(() => call.end())
    },
    PRODUCE_DECODE_LIMITS,
  )
  // Starts serving connections.
  clientPort.admit()
  return `${host}:${port}`
}

function describeTopic(name: string, partitionCount: number, endpoint: Endpoint): stratalog.v1.TopicInfo.$Properties {
  const partitions = Array.from({ length: partitionCount }, (_, partition) => ({
    partition,
    leader: { leaderId: BROKER_ID, leaderEpoch: 1, endpoint },
    replicas: [BROKER_ID],
    liveReplicas: [BROKER_ID],
  }))
  const topicId = createHash('sha256').update(name).digest().subarray(0, TOPIC_ID_BYTES)
  return { name, topicId, partitions, replicationFactor: 1 }
}

function acknowledge(
  { correlationId, topic, partition, recordBatch }: stratalog.v1.ProduceBatch.$Properties,
  nextOffsets: Map<string, number>,
): stratalog.v1.ProduceAck.$Properties {
  const partitionKey = `${topic}-${partition}`
  const baseOffset = nextOffsets.get(partitionKey) ?? 0
  nextOffsets.set(partitionKey, baseOffset + recordCountOf(recordBatch as Buffer, 0))
  return { correlationId: correlationId ?? 0, baseOffset, leaderEpoch: 1, logAppendTimeMs: -1, durability: DURABILITY }
}
