/** ApiVersions: advertises the supported APIs and their versions. */
import { ApiVersions, KAFKA_ERRORS } from '@stratalog/kafka'
import { apiVersionsEntry } from '../api-table.ts'
import { type KafkaHandler, kafkaHandler } from '../handler.ts'
import { FEATURES } from './features.ts'

export interface BrokerIdentity {
  readonly clusterId: string
  readonly brokerId: number
}

const CLIENT_SOFTWARE_SINCE_VERSION = 3
/** Letters, digits, dots and hyphens, starting and ending with a letter or digit. */
const SOFTWARE_PATTERN = /^(?![.-])[a-zA-Z0-9.-]+(?<![.-])$/

/** @param handlers all other handlers. */
export function apiVersionsHandler(
  handlers: readonly KafkaHandler[],
  { clusterId, brokerId }: BrokerIdentity,
): KafkaHandler {
  const versions = ApiVersions.request.versions
  const apiKeys = [
    ...handlers.map((handler) => apiVersionsEntry(handler.api.key, handler.versions)),
    apiVersionsEntry(ApiVersions.key, versions),
  ]
  apiKeys.sort((left, right) => left.apiKey - right.apiKey)
  return kafkaHandler(ApiVersions, versions, ({ apiVersion }, request) => {
    const { clientSoftwareName, clientSoftwareVersion } = request
    const hasValidSoftwareFields =
      SOFTWARE_PATTERN.test(clientSoftwareName) && SOFTWARE_PATTERN.test(clientSoftwareVersion)
    const hasOnlyClusterIdOrNodeId = (request.clusterId === null) !== (request.nodeId === -1)
    if ((apiVersion >= CLIENT_SOFTWARE_SINCE_VERSION && !hasValidSoftwareFields) || hasOnlyClusterIdOrNodeId) {
      return { errorCode: KAFKA_ERRORS.INVALID_REQUEST }
    }
    // A client expects another broker or cluster if this address used to belong to it.
    const expectsOtherBroker =
      request.clusterId !== null && (request.clusterId !== clusterId || request.nodeId !== brokerId)
    if (expectsOtherBroker) return { errorCode: KAFKA_ERRORS.REBOOTSTRAP_REQUIRED }
    if (apiVersion < CLIENT_SOFTWARE_SINCE_VERSION) return { apiKeys }
    // Clients adopt features only if their epoch is higher than the one they know.
    return { apiKeys, ...FEATURES, finalizedFeaturesEpoch: 2 }
  })
}
