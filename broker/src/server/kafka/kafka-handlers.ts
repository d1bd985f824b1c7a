/** The handlers of all supported Kafka requests. */
import type { ClientServices } from '../../service/client-services.ts'
import type { KafkaHandler } from './handler.ts'
import { aclHandlers } from './handlers/acls.ts'
import { apiVersionsHandler, type BrokerIdentity } from './handlers/api-versions.ts'
import { configHandlers } from './handlers/configs.ts'
import { consumerGroupHandlers } from './handlers/consumer-groups.ts'
import { featureHandlers } from './handlers/features.ts'
import { fetchHandlers } from './handlers/fetch.ts'
import { groupMemberHandlers } from './handlers/group-members.ts'
import { groupOffsetHandlers } from './handlers/group-offsets.ts'
import { groupHandlers } from './handlers/groups.ts'
import { logDirHandlers } from './handlers/log-dirs.ts'
import { metadataHandlers } from './handlers/metadata.ts'
import { offsetHandlers } from './handlers/offsets.ts'
import { produceHandlers } from './handlers/produce.ts'
import { quotaHandlers } from './handlers/quotas.ts'
import { replicaHandlers } from './handlers/replicas.ts'
import { saslHandlers } from './handlers/sasl.ts'
import { shareFetchHandlers } from './handlers/share-fetch.ts'
import { shareGroupHandlers } from './handlers/share-groups.ts'
import { shareOffsetHandlers } from './handlers/share-offsets.ts'
import { topicHandlers } from './handlers/topics.ts'
import { transactionToolHandlers } from './handlers/transaction-tools.ts'
import { transactionHandlers } from './handlers/transactions.ts'
import { userHandlers } from './handlers/users.ts'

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
    ...logDirHandlers(services.replicas),
    ...groupHandlers(services),
    ...groupMemberHandlers(services.groups.classic),
    ...groupOffsetHandlers(services.groups),
    ...consumerGroupHandlers(services),
    ...shareGroupHandlers(services),
    ...shareFetchHandlers(services),
    ...shareOffsetHandlers(services.shares),
    ...saslHandlers(),
    ...aclHandlers(services.security.acls),
    ...transactionHandlers(services),
    ...transactionToolHandlers(services.transactions),
    ...userHandlers(services.security.users),
    ...featureHandlers(services.access),
    ...quotaHandlers(services.security.quotas),
  ]
  const versions = apiVersionsHandler(handlers, identity)
  // librdkafka retries a request on the same broker for as long as the handshake succeeds.
  const handle: KafkaHandler['handle'] = (context, request) => {
    services.locator.assertReachesActiveSite()
    return versions.handle(context, request)
  }
  return [...handlers, { ...versions, handle }]
}
