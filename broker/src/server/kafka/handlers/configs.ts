/** DescribeConfigs, AlterConfigs, IncrementalAlterConfigs and ListConfigResources. */

import type { DescribeConfigsResponse } from '@stratalog/kafka'
import {
  AlterConfigs,
  type AlterConfigsRequest,
  type AlterConfigsResponse,
  DescribeConfigs,
  type DescribeConfigsRequest,
  type Draft,
  EncodedOnce,
  IncrementalAlterConfigs,
  type IncrementalAlterConfigsRequest,
  type IncrementalAlterConfigsResponse,
  KAFKA_ERRORS,
  ListConfigResources,
  type ListConfigResourcesRequest,
  type ListConfigResourcesResponse,
} from '@stratalog/kafka'
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { DescribedSetting, SettingSource, SettingType } from '../../../config/described-setting.ts'
import { kafkaSettingName } from '../../../config/kafka-setting-names.ts'
import { formatDouble, parseDouble } from '../../../config/kafka-values.ts'
import { resultOrError } from '../../../runtime/result-or-error.ts'
import type { ClientServices } from '../../../service/client-services.ts'
import type { ConfigApi, ConfigChange } from '../../../service/cluster/config-api.ts'
import { invalidField } from '../../../service/invalid-field.ts'
import { type KafkaContext, type KafkaHandler, kafkaHandler } from '../handler.ts'
import { errorFields, mapDistinct, mapItemResults, orAuthorizationError } from '../item-results.ts'

/** The numeric ids of Kafka's ConfigSource. */
const SOURCES: Readonly<Record<SettingSource, number>> = {
  topic: 1,
  group: 8,
  'dynamic-broker': 2,
  'dynamic-default': 3,
  broker: 4,
  default: 5,
}

/** The numeric ids of Kafka's ConfigType. */
const TYPES: Readonly<Record<SettingType, number>> = { boolean: 1, string: 2, int: 3, long: 5, double: 6, list: 7 }

type ConfigMessage = DescribeConfigsResponse['results'][number]['configs'][number]

/** Resource types, as numbered in Kafka's ConfigResource. */
const TOPIC = 2
const BROKER = 4
const GROUP = 32
/** All valid resource types. Broker loggers (8) and client metrics (16) are valid, but no such resources exist here. */
const RESOURCE_TYPES: ReadonlySet<number> = new Set([TOPIC, BROKER, GROUP, 8, 16])

/** Indexed by Kafka's AlterConfigOp. */
const OPERATIONS: readonly ConfigChange['operation'][] = ['set', 'unset', 'append', 'subtract']

interface Resource {
  readonly resourceType: number
  readonly resourceName: string
}

export function configHandlers({ configs }: ClientServices): readonly KafkaHandler[] {
  return [
    kafkaHandler(DescribeConfigs, [1, 4], (context, request) => describeConfigs(configs, context, request)),
    kafkaHandler(AlterConfigs, [0, 2], (context, request) => alterConfigs(configs, context, request)),
    kafkaHandler(IncrementalAlterConfigs, [0, 1], (context, request) =>
      incrementalAlterConfigs(configs, context, request),
    ),
    kafkaHandler(ListConfigResources, [0, 1], (context, request) =>
      orAuthorizationError(() => listResources(configs, context, request)),
    ),
  ]
}

async function describeConfigs(
  configs: ConfigApi,
  context: KafkaContext,
  { resources, includeSynonyms, includeDocumentation }: DescribeConfigsRequest,
): Promise<Draft<DescribeConfigsResponse>> {
  const messageOf = (setting: DescribedSetting): ConfigMessage => ({
    ...settingMessage(setting),
    value: describedValue(setting),
    synonyms: includeSynonyms ? synonymMessages(setting) : [],
    configType: TYPES[setting.type],
    documentation: includeDocumentation ? setting.documentation : null,
  })
  const allMessagesOf = sharedMessages(messageOf)
  // A request can name one resource many times, each with other keys.
  const lookups = new Map<string, Promise<readonly DescribedSetting[] | StratalogError>>()
  const results = await mapDistinct(context, resources, async (resource) => {
    const { resourceType, resourceName, configurationKeys } = resource
    const lookUp = () => resultOrError(() => settingsOf(configs, context, resource))
    const keys = new Set(configurationKeys)
    const settings = await (keys.size === 0
      ? lookUp()
      : lookups.getOrInsertComputed(`${resourceType} ${resourceName}`, lookUp))
    if (isStratalogError(settings)) return errorResult(resource, settings)
    const messages =
      keys.size === 0 ? allMessagesOf(settings) : settings.filter(({ name }) => keys.has(name)).map(messageOf)
    return { resourceType, resourceName, configs: messages }
  })
  return { results }
}

/**
 * Returns a function that converts settings for one response. Topics with equal settings get the same list from the
 * service, and share one encoding of it from the second topic on.
 */
export function sharedMessages<Message>(
  messageOf: (setting: DescribedSetting) => Message,
): (settings: readonly DescribedSetting[]) => readonly Message[] {
  const seen = new WeakSet<readonly DescribedSetting[]>()
  const shared = new WeakMap<readonly DescribedSetting[], EncodedOnce<Message>>()
  return (settings) => {
    if (seen.has(settings)) return shared.getOrInsertComputed(settings, () => new EncodedOnce(settings.map(messageOf)))
    seen.add(settings)
    return settings.map(messageOf)
  }
}

async function settingsOf(
  configs: ConfigApi,
  context: KafkaContext,
  resource: Resource,
): Promise<readonly DescribedSetting[]> {
  if (resource.resourceType === TOPIC) return await configs.topicSettings(context, resource.resourceName)
  if (resource.resourceType === GROUP) return await configs.groupSettings(context, resource.resourceName)
  return await configs.brokerSettings(context, brokerIdOf(resource))
}

async function alterConfigs(
  configs: ConfigApi,
  context: KafkaContext,
  { resources, validateOnly }: AlterConfigsRequest,
): Promise<Draft<AlterConfigsResponse>> {
  return await alterEach(resources, async (resource) => {
    const changes = resource.configs.map(({ name: key, value }) => ({ key, value, operation: 'set' as const }))
    const { resourceType, resourceName } = resource
    if (resourceType === TOPIC) await configs.replaceTopicSettings(context, resourceName, changes, validateOnly)
    else if (resourceType === GROUP) await configs.replaceGroupSettings(context, resourceName, changes, validateOnly)
    else await configs.replaceBrokerSettings(context, brokerIdOf(resource), changes, validateOnly)
  })
}

async function incrementalAlterConfigs(
  configs: ConfigApi,
  context: KafkaContext,
  { resources, validateOnly }: IncrementalAlterConfigsRequest,
): Promise<Draft<IncrementalAlterConfigsResponse>> {
  return await alterEach(resources, async (resource) => {
    const changes = resource.configs.map(({ name: key, value, configOperation }) => {
      const operation = OPERATIONS[configOperation]
      if (operation === undefined) throw invalidField('config_operation', `there is no operation ${configOperation}`)
      return { key, value, operation }
    })
    const { resourceType, resourceName } = resource
    if (resourceType === TOPIC) await configs.changeTopicSettings(context, resourceName, changes, validateOnly)
    else if (resourceType === GROUP) await configs.changeGroupSettings(context, resourceName, changes, validateOnly)
    else await configs.changeBrokerSettingsIncrementally(context, brokerIdOf(resource), changes, validateOnly)
  })
}

/** As in Kafka, a resource that the request names twice is rejected, because its changes would have no order. */
async function alterEach<Item extends Resource>(resources: readonly Item[], alter: (resource: Item) => Promise<void>) {
  const keyOf = ({ resourceType, resourceName }: Resource): string => `${resourceType} ${resourceName}`
  const byKey = Map.groupBy(resources, keyOf)
  const repeated = invalidField('resources', 'a resource is in the request twice')
  const responses = await mapItemResults(
    resources,
    async (resource) => {
      if (byKey.get(keyOf(resource))!.length > 1) throw repeated
      await alter(resource)
      return { errorMessage: null, resourceType: resource.resourceType, resourceName: resource.resourceName }
    },
    errorResult,
  )
  return { responses }
}

/** Returns null for the cluster-wide default. Errors: INVALID_REQUEST for any resource other than a broker. */
function brokerIdOf({ resourceType, resourceName }: Resource): number | null {
  if (resourceType !== BROKER) {
    throw invalidField(
      'resource_type',
      `resource type is ${resourceType}; only topics (2), brokers (4) and groups (32) have settings`,
    )
  }
  if (resourceName === '') return null
  if (/^\d{1,9}$/.test(resourceName)) return Number(resourceName)
  throw invalidField('resource_name', `${JSON.stringify(resourceName)} is not a valid broker id`)
}

function errorResult({ resourceType, resourceName }: Resource, error: StratalogError) {
  return { ...errorFields(error), resourceType, resourceName }
}

async function listResources(
  configs: ConfigApi,
  context: KafkaContext,
  { resourceTypes }: ListConfigResourcesRequest,
): Promise<Draft<ListConfigResourcesResponse>> {
  if (!resourceTypes.every((type) => RESOURCE_TYPES.has(type))) return { errorCode: KAFKA_ERRORS.UNSUPPORTED_VERSION }
  // Version 0 lists only client metrics subscriptions, of which there are none.
  const isWanted = (type: number): boolean =>
    context.apiVersion > 0 && (resourceTypes.length === 0 || resourceTypes.includes(type))
  const { topics, brokerIds } = configs.resources(context)
  const groups = isWanted(GROUP) ? await configs.groupsWithSettings(context) : []
  return {
    configResources: [
      ...(isWanted(TOPIC) ? topics : []).map((resourceName) => ({ resourceName, resourceType: TOPIC })),
      ...(isWanted(BROKER) ? brokerIds : []).map((id) => ({ resourceName: String(id), resourceType: BROKER })),
      ...groups.map((resourceName) => ({ resourceName, resourceType: GROUP })),
    ],
  }
}

/** Returns the fields that CreateTopics and DescribeConfigs share. */
export function settingMessage({
  name,
  value,
  source,
  isReadOnly,
}: DescribedSetting): Pick<ConfigMessage, 'name' | 'value' | 'readOnly' | 'configSource' | 'isSensitive'> {
  return { name, value, readOnly: isReadOnly, configSource: SOURCES[source], isSensitive: value === null }
}

/** The value as DescribeConfigs reports it. Kafka prints a double in Java's format, such as `1.0`. */
function describedValue({ type, value }: DescribedSetting): string | null {
  const number = type === 'double' && value !== null ? parseDouble(value) : null
  return number === null ? value : formatDouble(number)
}

/**
 * Returns a setting's synonyms: its value at each level where it is configured, the effective value first. A value
 * inherited from another setting is listed under Kafka's name for that setting.
 */
function synonymMessages(setting: DescribedSetting): ConfigMessage['synonyms'] {
  return setting.origins.map(({ name, value, source }) => {
    return { name: name === setting.name ? name : kafkaSettingName(name), value, source: SOURCES[source] }
  })
}
