/** Parses and formats the partition selections of `--topic`: `flights`, `flights:3`, `flights:0,2-4`. */
import type { TopicPartition } from '@stratalog/proto'
import { usageError } from '../../diagnostics/command-error.ts'

const RANGE_LENGTH_MAX = 10_000

export interface TopicSelection {
  readonly topic: string
  /** `null` = all. */
  readonly partitions: ReadonlySet<number> | null
}

/** Parses the values of `--topic`. If a topic is named several times, its partitions are merged. Errors: `USAGE`. */
export function parseTopicSelections(texts: readonly string[]): TopicSelection[] {
  const partitionsByTopic = new Map<string, Set<number> | null>()
  for (const text of texts) {
    const [topic = '', list, ...rest] = text.split(':')
    if (topic === '' || rest.length > 0) throw invalidSelection(text)
    const previous = partitionsByTopic.get(topic)
    if (list === undefined) partitionsByTopic.set(topic, null)
    else if (previous !== null)
      partitionsByTopic.set(topic, new Set([...(previous ?? []), ...parsePartitions(list, text)]))
  }
  return [...partitionsByTopic].map(([topic, partitions]) => ({ topic, partitions }))
}

export function isSelected(selections: readonly TopicSelection[], topicPartition: TopicPartition): boolean {
  return selections.some(
    ({ topic, partitions }) =>
      topic === topicPartition.topic && (partitions === null || partitions.has(topicPartition.partition)),
  )
}

/** Formats partitions as sorted ranges: [5, 0, 1, 2, 3] becomes `0-3,5`. */
export function formatPartitions(partitions: readonly number[]): string {
  const sorted = [...partitions].sort((a, b) => a - b)
  const ranges: [number, number][] = []
  for (const partition of sorted) {
    const last = ranges.at(-1)
    if (last !== undefined && partition === last[1] + 1) last[1] = partition
    else ranges.push([partition, partition])
  }
  return ranges.map(([first, last]) => (first === last ? String(first) : `${first}-${last}`)).join(',')
}

export function groupByTopic(topicPartitions: readonly TopicPartition[]): { topic: string; partitions: number[] }[] {
  const byTopic = Map.groupBy(topicPartitions, ({ topic }) => topic)
  return Array.from(byTopic, ([topic, list]) => ({ topic, partitions: list.map(({ partition }) => partition) }))
}

/** Formats partitions as `flights:0-2 access:1`, or `-` if there are none. */
export function formatTopicPartitions(topicPartitions: readonly TopicPartition[]): string {
  return (
    groupByTopic(topicPartitions)
      .map(({ topic, partitions }) => `${topic}:${formatPartitions(partitions)}`)
      .join(' ') || '-'
  )
}

function parsePartitions(list: string, text: string): number[] {
  return list.split(',').flatMap((part) => {
    const [, first, last = first] = /^(\d{1,9})(?:-(\d{1,9}))?$/.exec(part) ?? []
    const count = Number(last) - Number(first) + 1
    if (first === undefined || count < 1 || count > RANGE_LENGTH_MAX) throw invalidSelection(text)
    return Array.from({ length: count }, (_, index) => Number(first) + index)
  })
}

function invalidSelection(text: string): Error {
  return usageError(
    `invalid value ${JSON.stringify(text)} for --topic`,
    'use a topic, or a topic with some of its partitions, such as flights, flights:3 or flights:0,2-4',
  )
}
