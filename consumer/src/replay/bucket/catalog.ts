/** The interface through which a bucket source finds topics and their objects, in tiered history or in a backup. */
import type { History, ObjectStore } from '@stratalog/bucket'
import { joinFirst, StratalogError, type TopicPartition } from '@stratalog/proto'
import type { OffsetRange } from '../gap.ts'
import type { Omission, SourceCallOptions, SourceSettings, SourceTopic } from '../source.ts'

export interface PartitionReference extends TopicPartition {
  readonly topicId: string
  /** The version of tiered history to read; see `ReplaySplit.manifestKey`. Default: the current one. */
  readonly manifestKey?: string | undefined
}

/** One version of a partition's history. */
export interface StoredPartition {
  /** The directory to which the history's keys are relative. */
  readonly store: ObjectStore
  readonly history: History
  /** Identifies this version of the history. */
  readonly version: string
  /** Absent for a backup, which keeps only its latest version. */
  readonly manifestKey?: string | undefined
  readonly leaderEpochMax?: number | undefined
  /** Ranges without an object whose records are lost, ascending. Other such ranges never had committed records. */
  readonly lostRanges: readonly OffsetRange[]
}

/** Errors of all methods: the store's; OBJECT_CORRUPT for a corrupt manifest. */
export interface Catalog {
  clusterId(): string
  topicNames(options: SourceCallOptions): Promise<string[]>
  /** Errors: UNKNOWN_TOPIC_OR_PARTITION; INVALID_REQUEST if the name is ambiguous. */
  topic(nameOrId: string, options: SourceCallOptions): Promise<SourceTopic>
  settings(topicId: string, options: SourceCallOptions): Promise<SourceSettings | null>
  /** Returns what the copy is known to lack of the `selected` partitions. */
  omissions(topic: SourceTopic, selected: readonly number[], options: SourceCallOptions): Promise<Omission[]>
  /**
   * Returns the referenced version, or the current one if that is gone.
   * Errors: UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID.
   */
  partition(reference: PartitionReference, options: SourceCallOptions): Promise<StoredPartition>
  /** Like {@link partition}, but queries the store for the latest version. */
  refresh(reference: PartitionReference, options: SourceCallOptions): Promise<StoredPartition>
  /** Returns null if the group has no committed offset in the partition. Errors: INVALID_REQUEST. */
  committedOffset(groupId: string, reference: PartitionReference): number | null
}

/** A topic that a name may refer to. */
export interface TopicChoice {
  readonly topicId: string
  /** Helps the user to tell the choices apart. */
  readonly description: string
}

/** The range of an omission whose offsets are not known. */
export const UNKNOWN_TAIL: Pick<Omission, 'kind' | 'startOffset' | 'endOffset'> = {
  kind: 'tail',
  startOffset: 0,
  endOffset: Number.MAX_SAFE_INTEGER,
}

export const LISTED_NAMES_MAX = 10

/** INVALID_REQUEST. Metadata: `topicIds`, separated by commas. */
export function ambiguousTopic(url: string, name: string, choices: readonly TopicChoice[]): StratalogError {
  const list = choices.map(({ topicId, description }) => `${topicId} (${description})`).join(', ')
  const problem =
    choices.length === 1 ? `the topic that was named ${name} has another name now` : `the name ${name} is ambiguous`
  return new StratalogError('INVALID_REQUEST', `${problem} in ${url}: ${list}`, {
    topic: name,
    hint: 'Specify the topic id instead of the name.',
    metadata: { field: 'topics', topicIds: choices.map(({ topicId }) => topicId).join(',') },
  })
}

/** @param names the topics that exist. */
export function unknownTopic(url: string, name: string, names: readonly string[], note = ''): StratalogError {
  const distinct = [...new Set(names)].sort()
  const list = distinct.length === 0 ? 'no topics' : joinFirst(distinct, LISTED_NAMES_MAX)
  return new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', `${url} has no topic ${name}`, {
    topic: name,
    hint: `It has ${list}. ${note}`.trimEnd(),
  })
}

/** UNKNOWN_TOPIC_ID: the planned topic is not in the bucket, although another one may have its name. */
export function unknownTopicId(url: string, { topic, topicId }: PartitionReference): StratalogError {
  return new StratalogError('UNKNOWN_TOPIC_ID', `${url} has no topic ${topic} with id ${topicId}`, {
    topic,
    hint: 'The topic was deleted, or the plan is for another source: plan again.',
    metadata: { plannedTopicId: topicId },
  })
}

export function unknownPartition(url: string, { topic, partition }: TopicPartition): StratalogError {
  return new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', `${url} has no history of ${topic}-${partition}`, {
    topic,
    partition,
    hint: 'The partition has not been saved there yet, or its topic was deleted.',
  })
}
