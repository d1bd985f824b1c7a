/** The Metadata service: the cluster and its topics. */

import { MetadataService, type StratalogError, type stratalog } from '@stratalog/proto'
import type { ClientServices } from '../../service/client-services.ts'
import { whileAuthorized } from '../../service/request-context.ts'
import type { TopicApi, TopicFilter, TopicsDescription } from '../../service/topics/topic-api.ts'
import type { OutboundStream } from '../stream-call.ts'
import { brokerMessage, hostMessage, problemMessage, topicsMessage } from './description-messages.ts'
import type { GrpcServer } from './grpc-server.ts'

type Stream = OutboundStream<stratalog.v1.DescribeTopicsResponse.$Properties>

/** Approximate upper bounds on the encoded size of a topic (without its partitions) and of a partition. */
const TOPIC_BYTES = 400
const PARTITION_BYTES = 120

/**
 * Serves the WatchTopics RPC, which sends the topics' descriptions immediately and after every change. Each message
 * waits until the previous one is flushed, so a slow client costs at most one message of memory.
 */
export class TopicWatches {
  readonly #topics: Pick<TopicApi, 'createDescriber' | 'watch'>
  readonly #streams = new Set<Stream>()

  constructor(topics: Pick<TopicApi, 'createDescriber' | 'watch'>) {
    this.#topics = topics
  }

  open(filter: TopicFilter, stream: Stream): void {
    const describe = this.#topics.createDescriber(stream.context, filter)
    let hasChanged = true
    const send = (): void => {
      if (!hasChanged || stream.unflushedBytes > 0) return
      hasChanged = false
      const description = describe()
      stream.write(topicsMessage(description), estimateBytes(description))
    }
    const stopWatching = this.#topics.watch(() => {
      hasChanged = true
      send()
    })
    this.#streams.add(stream)
    stream.onClose(() => {
      this.#streams.delete(stream)
      stopWatching()
    })
    stream.onFlush(send)
    send()
  }

  /** Ends all streams with the error. */
  fail(error: StratalogError): void {
    for (const stream of [...this.#streams]) stream.fail(error)
  }
}

export function bindMetadata(server: GrpcServer, services: ClientServices): TopicWatches {
  const { topics, cluster, hosts, locator } = services
  const watches = new TopicWatches(topics)
  server.unary(MetadataService.describeCluster, async ({ checksBucket }, context) => {
    if (checksBucket) await services.bucket.checkHistories(context)
    const description = await cluster.describe(context)
    const { brokers, causes } = description
    const tolerance = description.tolerance && { ...description.tolerance, zones: description.tolerance.zones ?? -1 }
    const incidents = description.incidents.map(({ problem, partitions }) => {
      return { problem: problemMessage(problem), partitions: [...partitions] }
    })
    return {
      ...description,
      brokers: brokers.map(brokerMessage),
      causes: causes.map(problemMessage),
      incidents,
      tolerance: tolerance ?? null,
      history: cluster.history,
    }
  })
  server.unary(MetadataService.describeHistory, () => ({ history: cluster.history }))
  server.unary(MetadataService.describeHosts, async (_, context) => {
    const description = await hosts.describe(context)
    return { ...description, hosts: description.hosts.map(hostMessage) }
  })
  server.unary(MetadataService.describeTopics, async (filter, context) => {
    if (filter.wait) await whileAuthorized(context, locator.waitForNewLeader(context, filter.wait))
    return { ...topicsMessage(await topics.describe(context, filter)), history: cluster.history }
  })
  server.serverStream(MetadataService.watchTopics, (filter, stream) => watches.open(filter, stream))
  return watches
}

function estimateBytes({ topics }: TopicsDescription): number {
  return topics.reduce((sum, { partitions }) => sum + TOPIC_BYTES + PARTITION_BYTES * partitions.length, TOPIC_BYTES)
}
