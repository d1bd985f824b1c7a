/** Selects the topics and groups of an import, translates their settings, and compares them with the target. */
import { type Client, isStratalogError, type TopicMetadata } from '@stratalog/client'
import { fallbackOn, mapConcurrently, StratalogError } from '@stratalog/proto'
import { REQUESTS_IN_FLIGHT_MAX } from '../backup/concurrency.ts'
import { TIERING_KEY, withoutTiering } from '../backup/tiering-settings.ts'
import type { KafkaCluster, SourceTopic } from './kafka-cluster.ts'
import { readConfigs, readGroups, type SourceConfig, type SourceGroup } from './source-state.ts'
import type { Stage, TopicNote } from './stage.ts'

export interface ImportSelection {
  /** Names, in which `*` stands for any text. Without both lists, everything is selected. */
  readonly topics: readonly string[]
  readonly groups: readonly string[]
  readonly excludedTopics: readonly string[]
  /** Null follows Kafka where that suits Raft. */
  readonly replicationFactor: number | null
}

export interface ImportContext {
  readonly kafka: KafkaCluster
  readonly client: Client
  readonly stage: Stage
  readonly selection: ImportSelection
  readonly target: { readonly clusterId: string; readonly foundingId: string; readonly brokerCount: number }
}

/** What the copy needs to know of a topic. */
export interface PlannedImport {
  readonly source: SourceTopic
  readonly sourceConfigs: readonly SourceConfig[]
  /** `delete.retention.ms`; null unless the topic is compacted. */
  readonly tombstoneMs: number | null
  readonly note: TopicNote | null
}

export interface TargetTopic extends PlannedImport {
  readonly configs: Record<string, string>
  readonly inheritedConfigs: Record<string, string>
  /** The topic's own settings that the target does not accept, as `key=value`. */
  readonly droppedConfigs: readonly string[]
  /** Undefined for the target's default. */
  readonly replicationFactor: number | undefined
  /** Whether the brokers use the staged history where it is. */
  readonly isAttached: boolean
  readonly existing: TopicMetadata | null
  /** Whether an earlier run has imported and verified it. */
  readonly isImported: boolean
  /** Why the target cannot create it. */
  readonly rejection: string | null
}

/** These decide which records a topic keeps, so they are copied even if Kafka calls them defaults. */
const ALWAYS_COPIED =
  /^(cleanup\.policy|retention\.(ms|bytes)|delete\.retention\.ms|m..\.compaction\.lag\.ms|message\.timestamp\.type|compression\.type)$/

/** Topics that the source writes for itself, but does not mark as internal. */
const SOURCE_OWNED =
  /^(__(remote_log_metadata|share_group_state|amazon_msk_canary.*|redpanda.*)|_redpanda[._].*|_confluent(_balancer_.*|-(metrics|telemetry-metrics|command|license|link-metadata|tier-state)))$/

export interface SelectedSource {
  readonly topics: readonly PlannedImport[]
  readonly groups: readonly SourceGroup[]
  /** The topics that are excluded, or are the source's own. */
  readonly skippedTopics: readonly string[]
  /** The groups that stay in Kafka, although they read these topics or may do so. */
  readonly skippedGroups: readonly string[]
}

/** Errors: UNKNOWN_TOPIC_OR_PARTITION or GROUP_ID_NOT_FOUND for a name that matches nothing; KafkaError. */
export async function selectSource({ kafka, stage, selection }: ImportContext): Promise<SelectedSource> {
  const hasNamedGroups = selection.groups.length > 0
  const isAll = !hasNamedGroups && selection.topics.length === 0
  const allGroups = await readGroups(kafka)
  const found = allGroups.filter(
    ({ groupId }) => !hasNamedGroups || selection.groups.some((each) => matches(each, groupId)),
  )
  const all = [...kafka.topics.keys()]
  matching(
    selection.groups,
    found.map(({ groupId }) => groupId),
    'group',
  )
  const wanted = new Set([
    ...(isAll ? all : matching(selection.topics, all, 'topic')),
    ...(hasNamedGroups ? found.flatMap(({ offsets }) => offsets.map(({ topic }) => topic)) : []),
  ])
  const isSkipped = (name: string): boolean =>
    selection.excludedTopics.some((each) => matches(each, name)) ||
    (SOURCE_OWNED.test(name) && !selection.topics.includes(name))
  const skippedTopics = all.filter((name) => wanted.has(name) && isSkipped(name))
  const sources = [...kafka.topics.values()].filter(({ name }) => wanted.has(name) && !isSkipped(name))
  const selected = new Set(sources.map(({ name }) => name))
  // A group without offsets in these topics, such as that of a schema registry, has nothing to copy and blocks nothing.
  const groups = found
    .map((group) => ({ ...group, offsets: group.offsets.filter(({ topic }) => selected.has(topic)) }))
    .filter(
      ({ offsets, isDenied, groupType }) =>
        hasNamedGroups || isDenied || offsets.length > 0 || (isAll && groupType === 'share'),
    )
  const copiedIds = new Set(groups.map(({ groupId }) => groupId))
  const mayRead = ({ offsets, hasMembers, protocolType }: SourceGroup): boolean =>
    offsets.length === 0 ? hasMembers && protocolType === 'consumer' : offsets.some(({ topic }) => selected.has(topic))
  const skippedGroups = allGroups.flatMap((each) => (!copiedIds.has(each.groupId) && mayRead(each) ? each.groupId : []))
  const plan = async (source: SourceTopic): Promise<PlannedImport> => {
    const sourceConfigs = (await readConfigs(kafka, source)).map(withoutUnlimited)
    const settingOf = (key: string): string => sourceConfigs.find((each) => each.key === key)?.value ?? ''
    const tombstoneMs = settingOf('cleanup.policy').includes('compact')
      ? Number(settingOf('delete.retention.ms') || Number.MAX_SAFE_INTEGER)
      : null
    return { source, sourceConfigs, tombstoneMs, note: await stage.readNote(source.name) }
  }
  return { topics: await mapConcurrently(sources, REQUESTS_IN_FLIGHT_MAX, plan), groups, skippedTopics, skippedGroups }
}

/** Redpanda keeps tombstones forever by default, and reports that as -1. */
function withoutUnlimited(config: SourceConfig): SourceConfig {
  const isUnlimited = config.key === 'delete.retention.ms' && config.value === '-1'
  return isUnlimited ? { ...config, value: String(Number.MAX_SAFE_INTEGER) } : config
}

function matches(pattern: string, name: string): boolean {
  return new RegExp(`^${pattern.replace(/[^\w*]/g, '\\$&').replaceAll('*', '.*')}$`).test(name)
}

function matching(patterns: readonly string[], names: readonly string[], kind: 'topic' | 'group'): string[] {
  return patterns.flatMap((pattern) => {
    const found = names.filter((name) => matches(pattern, name))
    if (found.length > 0) return found
    const code = kind === 'topic' ? 'UNKNOWN_TOPIC_OR_PARTITION' : 'GROUP_ID_NOT_FOUND'
    throw new StratalogError(code, `Kafka has no ${kind} ${pattern}`, {
      hint: 'Check the name, and that the user may describe it.',
    })
  })
}

/** Writes nothing. */
export function planTargets(context: ImportContext, topics: readonly PlannedImport[]): Promise<TargetTopic[]> {
  return mapConcurrently(topics, REQUESTS_IN_FLIGHT_MAX, (topic) => planTarget(context, topic))
}

async function planTarget(context: ImportContext, planned: PlannedImport): Promise<TargetTopic> {
  const { client, kafka, stage, selection, target } = context
  const { source, sourceConfigs, tombstoneMs, note } = planned
  const valuesOf = (isWanted: (config: SourceConfig) => boolean): Record<string, string> =>
    withoutTiering(Object.fromEntries(sourceConfigs.filter(isWanted).map(({ key, value }) => [key, value])))
  const existing = await findTopic(client, source.name, kafka.signal)
  const isAttached = stage.isTargetBucket && tombstoneMs === null
  // Throttles name Kafka's brokers.
  const configs = valuesOf(({ key, source }) => source === 'topic' && !key.endsWith('.throttled.replicas'))
  const inheritedConfigs = valuesOf(
    ({ key, source }) => source === 'broker' || (source === 'default' && ALWAYS_COPIED.test(key)),
  )
  if (isAttached) configs[TIERING_KEY] = 'true'
  // Two replicas are no more available than one, because a write needs a majority.
  const isKept = source.replicationFactor !== 2 && source.replicationFactor <= target.brokerCount
  const replicationFactor = selection.replicationFactor ?? (isKept ? source.replicationFactor : undefined)
  const isImported =
    note?.topicId === source.topicId &&
    note.imported !== undefined &&
    note.imported.topicId === existing?.topicId.toString('hex')
  const droppedConfigs: string[] = []
  const result = {
    ...planned,
    configs,
    inheritedConfigs,
    droppedConfigs,
    replicationFactor,
    isAttached,
    existing,
    isImported,
  }
  // The name of an existing topic would hide any other rejection.
  const topic = {
    name: existing === null ? source.name : 'stratalog-import-check',
    partitionCount: source.leaderIds.length,
    replicationFactor,
  }
  while (!isImported) {
    try {
      await client.admin.createTopic({ ...topic, configs, validateOnly: true }, { signal: kafka.signal })
      break
    } catch (error) {
      if (!isStratalogError(error) || error.retriable || error.code === 'CANCELLED') throw error
      const { key = '' } = error.metadata
      if (!(key in configs) || key === TIERING_KEY || ALWAYS_COPIED.test(key))
        return { ...result, rejection: error.message }
      droppedConfigs.push(`${key}=${configs[key]}`)
      delete configs[key]
    }
  }
  return { ...result, rejection: null }
}

export async function findTopic(client: Client, name: string, signal: AbortSignal): Promise<TopicMetadata | null> {
  const [topic] = await client.admin
    .describeTopics([name], { signal })
    .catch(fallbackOn('UNKNOWN_TOPIC_OR_PARTITION', []))
  return topic ?? null
}
