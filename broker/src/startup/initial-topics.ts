/** Creates the topics that an application declares when it embeds a broker. */
import { checkOptions, isStratalogError, type OptionNames, StratalogError } from '@stratalog/proto'
import { type ClientConnection, IN_PROCESS_PRINCIPAL, type RequestContext } from '../service/request-context.ts'
import type { TopicApi } from '../service/topics/topic-api.ts'

export interface InitialTopic {
  /** 1..249 of the characters a-z A-Z 0-9 . _ - */
  readonly name: string
  /** 1..10,000. Default: the setting `topic.defaults.partition.count`. */
  readonly partitionCount?: number
  /** Such as `{ 'retention.ms': '60000' }`. */
  readonly configs?: Readonly<Record<string, string>>
}

const OPTION_NAMES: OptionNames<InitialTopic> = { name: true, partitionCount: true, configs: true }
const MISSPELLING_HINTS = { partitions: 'did you mean partitionCount?', config: 'did you mean configs?' }

/** Validates topics, given as names or objects, and returns objects. Errors: INVALID_CONFIG naming the option. */
export function checkInitialTopics(topics: readonly (string | InitialTopic)[]): readonly InitialTopic[] {
  return topics.map((topic) => {
    if (typeof topic === 'string') return { name: topic }
    checkOptions('an entry of the topics option', topic, OPTION_NAMES, MISSPELLING_HINTS)
    return topic
  })
}

/**
 * Creates missing topics. For existing ones, sets the configs and adds partitions.
 *
 * Errors: INVALID_PARTITIONS for fewer partitions than a topic has; INVALID_TOPIC, INVALID_CONFIG.
 */
export async function createInitialTopics(
  api: TopicApi,
  connection: ClientConnection,
  topics: readonly InitialTopic[],
): Promise<void> {
  const context: RequestContext = {
    connection,
    principal: IN_PROCESS_PRINCIPAL,
    clientId: '',
    deadlineMs: null,
    signal: new AbortController().signal,
  }
  for (const { name, partitionCount, configs = {} } of topics) {
    const request = { name, validateOnly: false, commandId: '' }
    if (partitionCount === 0)
      throw new StratalogError('INVALID_PARTITIONS', `topic ${name}: partitionCount must be at least 1`)
    try {
      await api.create(context, {
        ...request,
        partitionCount: partitionCount ?? null,
        replicationFactor: null,
        configs,
      })
    } catch (error) {
      if (!isStratalogError(error) || error.code !== 'TOPIC_ALREADY_EXISTS') throw error
      const { topics: known } = await api.describe(context, { topics: [name], includeInternal: false })
      if (Object.keys(configs).length > 0) await api.alterConfig(context, { ...request, set: configs, unset: [] })
      const hasWantedPartitionCount = partitionCount === undefined || partitionCount === known[0]?.partitions.length
      if (!hasWantedPartitionCount) await api.addPartitions(context, { ...request, partitionCount })
    }
  }
}
