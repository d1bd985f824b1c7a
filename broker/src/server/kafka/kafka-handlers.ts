/** The handlers of all supported Kafka requests. */

import { SaslAuthenticate, SaslHandshake } from '@stratalog/kafka'
import type { ClientServices } from '../../service/client-services.ts'
import { type KafkaHandler, kafkaHandler } from './handler.ts'
import { configHandlers } from './handlers/configs.ts'
import { consumerGroupHandlers } from './handlers/consumer-groups.ts'
import { apiVersionsHandler, type BrokerIdentity, featureHandlers } from './handlers/features.ts'
import { fetchHandlers } from './handlers/fetch.ts'
import { groupMemberHandlers } from './handlers/group-members.ts'
import { groupOffsetHandlers } from './handlers/group-offsets.ts'
import { groupHandlers } from './handlers/groups.ts'
import { metadataHandlers } from './handlers/metadata.ts'
import { offsetHandlers } from './handlers/offsets.ts'
import { produceHandlers } from './handlers/produce.ts'
import { replicaHandlers } from './handlers/replicas.ts'
import { securityHandlers } from './handlers/security.ts'
import { shareFetchHandlers } from './handlers/share-fetch.ts'
import { shareGroupHandlers } from './handlers/share-groups.ts'
import { topicHandlers } from './handlers/topics.ts'
import { transactionHandlers } from './handlers/transactions.ts'

export interface KafkaServices {
  readonly services: ClientServices
  readonly identity: BrokerIdentity
}

export function kafkaHandlers({ services, identity }: KafkaServices): readonly KafkaHandler[] {
  const handlers: readonly KafkaHandler[] = [
    ...produceHandlers(services),
    ...fetchHandlers(services),
    ...offsetHandlers(services),
    ...metadataHandlers(services),
    ...topicHandlers(services),
    ...configHandlers(services),
    ...replicaHandlers(services),
    ...groupHandlers(services),
    ...groupMemberHandlers(services.groups.classic),
    ...groupOffsetHandlers(services.groups),
    ...consumerGroupHandlers(services),
    ...shareGroupHandlers(services),
    ...shareFetchHandlers(services),
    ...saslHandlers(),
    ...securityHandlers(services.security),
    ...transactionHandlers(services),
    ...featureHandlers(services.access),
  ]
  const versions = apiVersionsHandler(handlers, identity)
  // librdkafka retries a request on the same broker for as long as the handshake succeeds.
  const handle: KafkaHandler['handle'] = (context, request) => {
    services.locator.assertReachesActiveSite()
    return versions.handle(context, request)
  }
  return [...handlers, { ...versions, handle }]
}

/** SaslHandshake and SaslAuthenticate. Each connection's authenticator decides when they are allowed. */
export function saslHandlers(): readonly KafkaHandler[] {
  return [
    kafkaHandler(SaslHandshake, SaslHandshake.request.versions, (context, request) => {
      return context.authenticator.handshake(context, request)
    }),
    kafkaHandler(SaslAuthenticate, SaslAuthenticate.request.versions, (context, request) => {
      return context.authenticator.authenticate(context, request)
    }),
  ]
}
