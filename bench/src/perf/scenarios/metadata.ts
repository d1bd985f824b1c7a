/**
 * The scenario `metadata`: how long Kafka Metadata requests for all topics stall a broker with very many partitions.
 * A stall is the round trip of an ApiVersions request on another connection. The first, uncached request counts too.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { KafkaWireClient } from '@stratalog/broker/testing'
import { ApiVersions, decodeResponse, encodeRequest, Metadata } from '@stratalog/kafka'
import { z } from 'zod'
import { spreadOf } from '../results/statistics.ts'
import { stratalogCluster } from '../systems/stratalog-system.ts'
import { defineScenario, MS_PER_SECOND, positiveInteger } from './scenario.ts'
import { type ContenderSample, runEachContender } from './turns.ts'

const parametersSchema = z.strictObject({
  topicCount: positiveInteger,
  partitionsEach: positiveInteger,
  settleSeconds: z.number().min(0),
  requestCount: positiveInteger,
})

const METADATA_VERSION = 12
const PROBE_PAUSE_MS = 1

export const metadataScenario = defineScenario(parametersSchema, (parameters, context) =>
  runEachContender(context, async ({ system }) => {
    const topicCount = Math.ceil(parameters.topicCount * context.scale)
    for (let index = 0; index < topicCount; index++) {
      await system.createTopic({ name: `topic-${index}`, partitionCount: parameters.partitionsEach })
    }
    await sleep(parameters.settleSeconds * context.scale * MS_PER_SECOND)
    const partitionCount = topicCount * parameters.partitionsEach
    const { address } = stratalogCluster(system).broker(1)
    const figures = await measureStalls(address, parameters.requestCount, partitionCount)
    return [{ cell: `${partitionCount.toLocaleString('en')} partitions`, figures }]
  }),
)

async function measureStalls(
  address: string,
  requestCount: number,
  partitionCount: number,
): Promise<ContenderSample['figures']> {
  using client = await KafkaWireClient.connect(address)
  using probe = await KafkaWireClient.connect(address)
  const requestsMs: number[] = []
  let stallMillisecondsMax = 0
  const probing = (async (): Promise<void> => {
    while (requestsMs.length < requestCount) {
      const startMs = performance.now()
      await probe.call(ApiVersions, 0, {})
      stallMillisecondsMax = Math.max(stallMillisecondsMax, performance.now() - startMs)
      await sleep(PROBE_PAUSE_MS)
    }
  })()
  const requesting = (async (): Promise<Buffer> => {
    for (let correlationId = 0; ; correlationId++) {
      const startMs = performance.now()
      client.send(encodeRequest(Metadata, METADATA_VERSION, { correlationId, clientId: 'bench' }, { topics: null }))
      const frame = await client.nextFrame()
      if (requestsMs.push(performance.now() - startMs) === requestCount) return frame
    }
  })()
  // Decoding would delay the probe, so only the last response is checked.
  const [frame] = await Promise.all([requesting, probing])
  const topics = decodeResponse(Metadata, METADATA_VERSION, frame).message.topics.filter((topic) => !topic.isInternal)
  const ledCount = topics.flatMap(({ partitions }) => partitions).filter(({ leaderId }) => leaderId >= 0).length
  if (ledCount !== partitionCount) throw new Error(`${ledCount} of ${partitionCount} partitions have a leader`)
  return { stallMillisecondsMax, stallRequestMilliseconds: spreadOf(requestsMs).median }
}
