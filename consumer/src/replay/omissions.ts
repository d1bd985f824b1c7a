/** Finds out whether a source can return all acknowledged records of a topic, and waits briefly for those that it will. */
import { delay } from '@stratalog/client'
import type { StratalogError, TopicPartition } from '@stratalog/proto'
import { partitionError } from './errors.ts'
import type { Omission, ReplaySource, SourceBounds, SourceCallOptions, SourceTopic } from './source.ts'

const POLL_INTERVAL_MS = 100

export interface SettledBounds {
  readonly partitions: readonly (TopicPartition & SourceBounds & { readonly topicId: string })[]
  readonly omissions: readonly Omission[]
}

/**
 * Returns bounds that include the records that existed at the time of the call, or else what they omit.
 * @param topics with the `selected` partitions of each.
 * @param isAccepted whether the caller accepts an omission, so that it need not wait.
 */
export async function settledBounds(
  source: ReplaySource,
  topics: readonly (SourceTopic & { readonly selected: readonly number[] })[],
  isAccepted: (omission: Omission) => boolean,
  options: SourceCallOptions,
): Promise<SettledBounds> {
  let omissions: Omission[] = []
  for (const topic of topics) omissions.push(...((await source.omissions?.(topic, topic.selected, options)) ?? []))
  const selected = topics.flatMap(({ topic, topicId, selected }) =>
    selected.map((partition) => ({ topic, topicId, partition })),
  )
  for (const startMs = performance.now(); ; await delay(POLL_INTERVAL_MS, options.signal)) {
    const bounds = await source.bounds(selected, options)
    const partitions = selected.map((each, index) => ({ ...each, ...bounds[index]! }))
    const isReadable = ({ kind, topic, partition, endOffset }: Omission): boolean =>
      kind === 'tail' &&
      partitions.some(
        (each) =>
          each.topic === topic && each.partition === partition && (each.stableEnd ?? each.visibleEnd) >= endOffset,
      )
    omissions = omissions.filter((each) => !isAccepted(each) && !isReadable(each))
    if (omissions.every(({ waitMs = 0 }) => performance.now() - startMs >= waitMs)) return { partitions, omissions }
  }
}

/** OFFSET_NOT_AVAILABLE. @param acceptance names the option that accepts the omission. */
export function omissionError(omission: Omission, acceptance: string): StratalogError {
  return partitionError('OFFSET_NOT_AVAILABLE', omission, omission.reason, { hint: `${omission.hint} ${acceptance}` })
}
