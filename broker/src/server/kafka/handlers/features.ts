/** ApiVersions, and Kafka's feature levels that it reports. They are fixed; UpdateFeatures serves `kafka-features`. */
import { ApiVersions, type ApiVersionsResponse, KAFKA_ERRORS, UpdateFeatures } from '@stratalog/kafka'
import { CLUSTER } from '../../../service/request-context.ts'
import type { Access } from '../authorized-operations.ts'
import { errorMessageOf } from '../error-codes.ts'
import { apiVersionsEntry, type KafkaHandler, kafkaHandler } from '../handler.ts'
import { errorFields, NO_ERROR } from '../item-results.ts'
import { onApiVersions } from '../serial-producers.ts'

export interface BrokerIdentity {
  readonly clusterId: string
  readonly brokerId: number
}

const CLIENT_SOFTWARE_SINCE_VERSION = 3
/** Letters, digits, dots and hyphens, starting and ending with a letter or digit. */
const SOFTWARE_PATTERN = /^(?![.-])[a-zA-Z0-9.-]+(?<![.-])$/

const LEVELS: ReadonlyMap<string, number> = new Map([
  // The consumer group protocol (KIP-848).
  ['group.version', 1],
  // The level of Kafka 4.4, from which admin tools derive the version of a cluster.
  ['metadata.version', 33],
  // Share groups (KIP-932).
  ['share.version', 1],
  // Each transaction has its own epoch, so a late request cannot end or join the next one (KIP-890).
  ['transaction.version', 2],
])
/** Features of Kafka's own replication, which `kafka-features upgrade` includes and which have no effect here. */
const INERT_FEATURES: ReadonlySet<string> = new Set(['kraft.version', 'eligible.leader.replicas.version'])
/** The `upgrade_type` of a request that is not a downgrade. */
const UPGRADE = 1

/** The features as ApiVersions reports them. */
const FEATURES: Pick<ApiVersionsResponse, 'supportedFeatures' | 'finalizedFeatures'> = {
  supportedFeatures: Array.from(LEVELS, ([name, level]) => ({
    name,
    minVersion: name === 'metadata.version' ? level : 1,
    maxVersion: level,
  })),
  finalizedFeatures: Array.from(LEVELS, ([name, level]) => ({ name, maxVersionLevel: level, minVersionLevel: level })),
}

/** An upgrade succeeds if the cluster already has that level or a higher one. Nothing changes. */
export function featureHandlers(access: Access): readonly KafkaHandler[] {
  return [
    kafkaHandler(UpdateFeatures, [0, 2], (context, { featureUpdates }) => {
      const denied = access.authorizationError(context, 'alter', 'cluster', CLUSTER)
      if (denied !== null) return errorFields(denied)
      const rejected = featureUpdates.find(({ feature, maxVersionLevel, allowDowngrade, upgradeType }) => {
        const level = LEVELS.get(feature) ?? 0
        const isUpgrade = !allowDowngrade && upgradeType === UPGRADE
        return !INERT_FEATURES.has(feature) && (isUpgrade ? maxVersionLevel > level : maxVersionLevel !== level)
      })
      if (rejected === undefined) {
        return { ...NO_ERROR, results: featureUpdates.map(({ feature }) => ({ feature, ...NO_ERROR })) }
      }
      const { feature, maxVersionLevel } = rejected
      const text = `${feature} cannot be set to level ${maxVersionLevel}: it is fixed at ${LEVELS.get(feature) ?? 0}`
      return { errorCode: KAFKA_ERRORS.INVALID_UPDATE_VERSION, errorMessage: errorMessageOf(text) }
    }),
  ]
}

/**
 * ApiVersions: advertises the supported APIs and their versions.
 *
 * @param handlers all other handlers.
 */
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
  return kafkaHandler(ApiVersions, versions, (context, request) => {
    onApiVersions(context)
    const { apiVersion } = context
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
