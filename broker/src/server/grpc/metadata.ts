/** The Metadata service: the cluster and its topics. */
import { MetadataService } from '@stratalog/proto'
import type { ClientServices } from '../../service/client-services.ts'
import { whileAuthorized } from '../../service/request-context.ts'
import { brokerMessage, hostMessage, problemMessage, topicsMessage } from './description-messages.ts'
import type { GrpcServer } from './grpc-server.ts'
import { TopicWatches } from './topic-watches.ts'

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
