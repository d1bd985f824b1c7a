/** Finds topics with Kafka settings that have no effect in Stratalog, or that stop writes. */
import { type AdminClient, type BrokerDescription, isStratalogError, type TopicMetadata } from '@stratalog/client'
import { pluralize } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { fallbackOnClusterError } from '../../diagnostics/command-error.ts'
import { type Finding, finding } from './finding.ts'

type Topic = Pick<TopicMetadata, 'name' | 'configs' | 'replicationFactor'>

interface SuspectSetting {
  readonly key: string
  readonly applies: (value: string, topic: Topic) => boolean
  readonly description: string
  readonly consequence: string
}

const TOPIC_DEFAULTS_PREFIX = 'topic.defaults.'
const LISTED_TOPICS_MAX = 5

const SUSPECT_SETTINGS: readonly SuspectSetting[] = [
  {
    key: 'min.insync.replicas',
    applies: (value, { replicationFactor }) => Number(value) > replicationFactor,
    description: 'min.insync.replicas exceeds the replication factor of',
    consequence: 'writes with acks=all are rejected',
  },
  {
    key: 'unclean.leader.election.enable',
    applies: (value) => value === 'true',
    description: 'unclean.leader.election.enable=true has no effect on',
    consequence: 'a partition without a majority of its replicas stays unavailable instead of losing records',
  },
]

/** Checks the topic settings and the brokers' topic defaults, as far as the user is authorized to describe them. */
export async function checkSettings(admin: AdminClient, brokers: readonly BrokerDescription[]): Promise<Finding[]> {
  try {
    const [topics, defaults] = await Promise.all([admin.listTopics(), topicDefaults(admin, brokers)])
    return suspectSettings(topics, defaults)
  } catch (error) {
    if (!isStratalogError(error)) throw error
    return [finding('unknown', 'settings', `the settings of topics could not be read: ${error.message}`)]
  }
}

/**
 * Returns one warning for each such setting that some topic uses.
 * @param defaults the brokers' topic defaults, by topic config key.
 */
export function suspectSettings(topics: readonly Topic[], defaults: ReadonlyMap<string, string>): Finding[] {
  return SUSPECT_SETTINGS.flatMap(({ key, applies, description, consequence }) => {
    const affected = topics.filter((topic) => applies(topic.configs[key] ?? defaults.get(key) ?? '', topic))
    const names = affected.slice(0, LISTED_TOPICS_MAX).map(({ name }) => name)
    if (names.length === 0) return []
    const list = `${names.join(', ')}${affected.length > names.length ? ', ...' : ''}`
    const text = `${description} ${pluralize(affected.length, 'topic')} (${list}): ${consequence}`
    return [finding('warning', 'settings', text, cli`topic describe ${names[0]!}`)]
  })
}

/** Reads the topic defaults from one broker; empty if none reports them. */
async function topicDefaults(admin: AdminClient, brokers: readonly BrokerDescription[]): Promise<Map<string, string>> {
  const broker = brokers.find(({ state }) => state !== 'unreachable')
  if (broker === undefined) return new Map()
  const entries = await admin.describeBrokerConfig(broker.brokerId).catch(fallbackOnClusterError([]))
  const defaults = entries.filter(({ key }) => key.startsWith(TOPIC_DEFAULTS_PREFIX))
  return new Map(defaults.map(({ key, value }) => [key.slice(TOPIC_DEFAULTS_PREFIX.length), value ?? '']))
}
