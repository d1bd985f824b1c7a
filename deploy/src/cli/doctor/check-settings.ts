/** Finds topics with Kafka settings that have no effect in Stratalog. */

import { type AdminClient, type BrokerDescription, isStratalogError, type TopicMetadata } from '@stratalog/client'
import { pluralize } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { type Finding, finding } from './finding.ts'

type Topic = Pick<TopicMetadata, 'name' | 'configs' | 'replicationFactor'>

interface IneffectiveSetting {
  readonly key: string
  readonly isIneffective: (value: string, topic: Topic) => boolean
  readonly description: string
  readonly consequence: string
}

const TOPIC_DEFAULTS_PREFIX = 'topic.defaults.'
const LISTED_TOPICS_MAX = 5

const INEFFECTIVE_SETTINGS: readonly IneffectiveSetting[] = [
  {
    key: 'min.insync.replicas',
    isIneffective: (value, { replicationFactor }) => Number(value) > Math.floor(replicationFactor / 2) + 1,
    description: 'min.insync.replicas above a majority of the replicas',
    consequence: 'acks=all waits for a majority only; a higher replication factor puts each record on more brokers',
  },
  {
    key: 'unclean.leader.election.enable',
    isIneffective: (value) => value === 'true',
    description: 'unclean.leader.election.enable=true',
    consequence: 'a partition without a majority of its replicas stays unavailable instead of losing records',
  },
]

/** Checks the topic settings and the brokers' topic defaults, as far as the user is authorized to describe them. */
export async function checkSettings(admin: AdminClient, brokers: readonly BrokerDescription[]): Promise<Finding[]> {
  try {
    const [topics, defaults] = await Promise.all([admin.listTopics(), topicDefaults(admin, brokers)])
    return ineffectiveSettings(topics, defaults)
  } catch (error) {
    if (!isStratalogError(error)) throw error
    return [finding('unknown', 'settings', `the settings of topics could not be read: ${error.message}`)]
  }
}

/**
 * Returns one warning for each ineffective setting that some topic uses.
 * @param defaults the brokers' topic defaults, by topic config key.
 */
export function ineffectiveSettings(topics: readonly Topic[], defaults: ReadonlyMap<string, string>): Finding[] {
  return INEFFECTIVE_SETTINGS.flatMap(({ key, isIneffective, description, consequence }) => {
    const affected = topics.filter((topic) => isIneffective(topic.configs[key] ?? defaults.get(key) ?? '', topic))
    const names = affected.slice(0, LISTED_TOPICS_MAX).map(({ name }) => name)
    if (names.length === 0) return []
    const list = `${names.join(', ')}${affected.length > names.length ? ', ...' : ''}`
    const text = `${description} has no effect on ${pluralize(affected.length, 'topic')} (${list}): ${consequence}`
    return [finding('warning', 'settings', text, cli`topic describe ${names[0]!}`)]
  })
}

/** Reads the topic defaults from one broker; empty if none reports them. */
async function topicDefaults(admin: AdminClient, brokers: readonly BrokerDescription[]): Promise<Map<string, string>> {
  const broker = brokers.find(({ state }) => state !== 'unreachable')
  try {
    const entries = broker === undefined ? [] : await admin.describeBrokerConfig(broker.brokerId)
    const defaults = entries.filter(({ key }) => key.startsWith(TOPIC_DEFAULTS_PREFIX))
    return new Map(defaults.map(({ key, value }) => [key.slice(TOPIC_DEFAULTS_PREFIX.length), value ?? '']))
  } catch (error) {
    if (!isStratalogError(error)) throw error
    return new Map()
  }
}
