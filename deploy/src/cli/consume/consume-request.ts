/**
 * Validates the options of `stratalog consume` before it connects. Some apply only with `--group`, others only without.
 */

import type { GroupStart, Isolation } from '@stratalog/consumer'
import { cli } from '@stratalog/proto/terminal-text'
import { rejectIf, usageError } from '../../diagnostics/command-error.ts'
import type { ClusterOptions } from '../cluster/connect.ts'
import { parseRecordPosition } from '../input/record-position.ts'
import type { DecodeFlags } from '../schema/registry-options.ts'

export interface ConsumeOptions extends ClusterOptions<'uncommitted' | 'follow' | 'quiet'>, DecodeFlags {
  readonly from: string
  readonly tail?: number
  readonly tailEach?: number
  readonly until?: string
  readonly count?: number
  readonly partition?: readonly number[]
  readonly group?: string
  readonly pattern?: string
  readonly instanceId?: string
  readonly rack?: string
  readonly format?: string
}

export interface GroupConsumeRequest {
  readonly kind: 'group'
  readonly group: string
  readonly topics: readonly string[]
  readonly topicPattern: string | undefined
  readonly instanceId: string | undefined
  readonly from: GroupStart
}

export interface TopicConsumeRequest {
  readonly kind: 'topic'
  readonly topic: string
}

/** Returns the isolation level. */
export function isolationOf({ uncommitted }: Pick<ConsumeOptions, 'uncommitted'>): Isolation {
  return uncommitted === true ? 'uncommitted' : 'committed'
}

/** Errors: `USAGE` for conflicting options. */
export function planConsume(
  topics: readonly string[],
  options: ConsumeOptions,
): GroupConsumeRequest | TopicConsumeRequest {
  const { group, pattern: topicPattern, instanceId, partition, until } = options
  if (group === undefined) {
    rejectIf(topicPattern !== undefined, '--pattern requires --group', 'add --group NAME')
    rejectIf(instanceId !== undefined, '--instance-id requires --group', 'add --group NAME')
    rejectIf(topics.length > 1, 'reading several topics requires --group', 'add --group NAME, or name one topic')
    const [topic] = topics
    if (topic === undefined) throw usageError('no topic given', 'specify a topic, such as: consume flights')
    return { kind: 'topic', topic }
  }
  const noTopic = topics.length === 0 && topicPattern === undefined
  rejectIf(noTopic, 'no topic given', 'specify topics or --pattern REGEXP')
  const partitionConflictMessage = '--partition cannot be used with --group: the group assigns the partitions'
  rejectIf(partition !== undefined, partitionConflictMessage, 'omit one of them')
  const untilConflictMessage = '--until cannot be used with --group'
  rejectIf(until !== undefined, untilConflictMessage, 'omit --until; use --count to limit the number of records')
  return { kind: 'group', group, topics, topicPattern, instanceId, from: groupStart(options.from, group) }
}

function groupStart(text: string, group: string): GroupStart {
  if (text === 'committed') return 'committed'
  const position = parseRecordPosition('--from', text, Date.now())
  if (position.kind === 'timestamp') return { timestamp: position.timestampMs }
  if (position.kind !== 'offset') return position.kind
  const seekHint = `reset the group's offsets instead: ${cli`group seek ${group} --to ${position.offset}`}`
  throw usageError('--from with an offset cannot be used with --group: the group has its own offsets', seekHint)
}
