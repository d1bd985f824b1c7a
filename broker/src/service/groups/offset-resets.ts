/**
 * Resets the committed offsets of an empty group, on its coordinator. A partition that cannot be reset keeps its offset
 * and gets an error in its result; the others are still reset.
 */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { TopicIdPartition } from '../../cluster/cluster-types.ts'
import type { LogPosition, LogPositions } from '../../cluster/log-positions.ts'
import { type Assignment, assignmentOf } from '../../coordinator/consumer-groups/assignment.ts'
import type { GroupCoordinator } from '../../coordinator/group-host/group-coordinator.ts'
import { invalidField } from '../invalid-field.ts'
import type { GroupLocator } from './group-locator.ts'
import { findPartitions, type TopicPartitions, type TopicRef, topicIdToHex, topicRefOf } from './group-topics.ts'
import type { ResetTarget } from './peer-requests.ts'

export interface ResetOffsets {
  readonly groupId: string
  /** Empty = every partition with a committed offset in this group, or in the group that `to` names. */
  readonly partitions: readonly TopicPartitions[]
  readonly to: ResetTarget
  /** Reports the result without applying it. */
  readonly dryRun: boolean
}

export type { ResetTarget }

export interface OffsetResetResult extends TopicRef {
  readonly partition: number
  /** The committed offset before the reset; -1 if there was none. */
  readonly fromOffset: number
  readonly toOffset: number
  /** The error that left the partition's offset unchanged. */
  readonly error: StratalogError | null
}

interface PlannedReset extends TopicIdPartition {
  /** The committed offset before the reset; -1 if there was none. */
  readonly from: number
  readonly to: number | StratalogError
}

export class OffsetResets {
  readonly #coordinator: GroupCoordinator
  readonly #locator: Pick<GroupLocator, 'offsetsOf'>
  readonly #positions: Pick<LogPositions, 'queryAfterElection'>

  constructor(
    coordinator: GroupCoordinator,
    locator: Pick<GroupLocator, 'offsetsOf'>,
    positions: Pick<LogPositions, 'queryAfterElection'>,
  ) {
    this.#coordinator = coordinator
    this.#locator = locator
    this.#positions = positions
  }

  /**
   * Errors: INVALID_REQUEST, INVALID_GROUP_ID, GROUP_NOT_EMPTY; GROUP_ID_NOT_FOUND if the group to copy offsets from
   * does not exist; REQUEST_TIMED_OUT if a shift may have been applied; any error from the coordinator.
   * @param denialOf returns an error if the caller may not commit offsets for a topic; otherwise null.
   */
  async reset(
    { groupId, partitions: requestedPartitions, to, dryRun }: ResetOffsets,
    denialOf: (topicId: string) => StratalogError | null,
  ): Promise<readonly OffsetResetResult[]> {
    const current = await this.#coordinator.run(groupId, (shard) => {
      return shard.offsets.checkResettable(groupId) ?? shard.offsets.fetch(groupId, null, null)
    })
    checkTarget(to)
    const sourceOffsets = to.kind === 'group' ? await this.#offsetsOf(to.groupId) : new Map<string, PartitionOffset>()
    const { topics } = this.#coordinator
    const { found, unknown } = findPartitions(topics, requestedPartitions)
    const chosen = requestedPartitions.length > 0 ? found : partitionsOf([...current, ...sourceOffsets.values()])
    const partitions = [...chosen].flatMap(([topicId, list]) => list.map((partition) => ({ topicId, partition })))
    const timestampMs = to.kind === 'timestamp' ? to.timestampMs : null
    const positions = await this.#positions.queryAfterElection(
      partitions.map((each) => ({ ...each, offset: null, timestampMs })),
    )
    const committed = new Map(current.map((each) => [keyOf(each), each.offset]))
    const plan = partitions.map((each, i): PlannedReset => {
      const from = committed.get(keyOf(each)) ?? -1
      const topicPartition = { topic: topics.byId.get(each.topicId)?.name ?? each.topicId, partition: each.partition }
      const sourceOffset = sourceOffsets.get(keyOf(each))?.offset ?? -1
      const denial = denialOf(each.topicId)
      return { ...each, from, to: denial ?? targetOffset(to, topicPartition, from, sourceOffset, positions[i] ?? null) }
    })
    const errors = dryRun
      ? new Map<string, StratalogError>()
      : await this.#commit(groupId, plan).catch((error: unknown) => {
          throw to.kind === 'shift' ? withoutRetry(error, groupId) : error
        })
    const results = plan.map(({ topicId, partition, from, to: offset }): OffsetResetResult => {
      const outcome =
        offset instanceof StratalogError
          ? { toOffset: from, error: offset }
          : { toOffset: offset, error: errors.get(keyOf({ topicId, partition })) ?? null }
      return { ...topicRefOf(topicId, topics), partition, fromOffset: from, ...outcome }
    })
    return [...results, ...unknown.map((each) => ({ ...each, fromOffset: -1, toOffset: -1 }))]
  }

  /** Commits the planned offsets. Returns the errors by partition. */
  async #commit(groupId: string, plan: readonly PlannedReset[]): Promise<ReadonlyMap<string, StratalogError>> {
    const commits = plan.flatMap(({ topicId, partition, to }) =>
      to instanceof StratalogError ? [] : [{ topicId, partition, offset: to, leaderEpoch: -1, metadata: '' }],
    )
    if (commits.length === 0) return new Map()
    const results = await this.#coordinator.run(groupId, (shard, nowMs) => shard.offsets.reset(groupId, commits, nowMs))
    return new Map(results.flatMap((each) => (each.error === null ? [] : [[keyOf(each), each.error] as const])))
  }

  async #offsetsOf(groupId: string): Promise<ReadonlyMap<string, PartitionOffset>> {
    const offsets = await this.#locator.offsetsOf(groupId)
    return new Map(
      offsets.map(({ topicId: id, partition, offset }) => {
        const topicId = topicIdToHex(id)
        return [keyOf({ topicId, partition }), { topicId, partition, offset }]
      }),
    )
  }
}

interface PartitionOffset extends TopicIdPartition {
  readonly offset: number
}

/**
 * Clients retry after a change of the coordinator. The next one may still commit the records, and the retry would then
 * shift the offsets again.
 */
function withoutRetry(error: unknown, groupId: string): unknown {
  if (!isStratalogError(error, 'NOT_COORDINATOR') && !isStratalogError(error, 'COORDINATOR_LOAD_IN_PROGRESS'))
    return error
  const text = `the coordinator of group ${groupId} has changed, and it is unknown whether the offsets were shifted`
  const hint = 'describe the group, and shift again only if its offsets are unchanged'
  return new StratalogError('REQUEST_TIMED_OUT', text, { hint, cause: error })
}

function partitionsOf(partitions: readonly TopicIdPartition[]): Assignment {
  return assignmentOf(partitions.map(({ topicId, partition }) => [topicId, [partition]]))
}

/**
 * Returns the offset to reset a partition to, or an error.
 * @param from the group's committed offset; -1 = none.
 * @param sourceOffset the committed offset of the group that `target` names; -1 = none.
 */
function targetOffset(
  target: ResetTarget,
  topicPartition: { readonly topic: string; readonly partition: number },
  from: number,
  sourceOffset: number,
  position: LogPosition | null,
): number | StratalogError {
  const name = `${topicPartition.topic}-${topicPartition.partition}`
  if (position === null)
    return new StratalogError('LEADER_NOT_AVAILABLE', `the leader of ${name} does not respond`, topicPartition)
  const { logStartOffset, visibleEnd } = position
  const inRange = (offset: number): number | StratalogError => {
    if (offset >= logStartOffset && offset <= visibleEnd) return offset
    const text = `offset ${offset} of ${name} is out of range: the partition has ${logStartOffset} to ${visibleEnd}`
    const metadata = { offset: String(offset), logStartOffset: String(logStartOffset), visibleEnd: String(visibleEnd) }
    const hint = 'Choose an offset in that range, or move the group to the earliest or latest offset.'
    return new StratalogError('OFFSET_OUT_OF_RANGE', text, { ...topicPartition, metadata, hint })
  }
  switch (target.kind) {
    case 'earliest':
      return logStartOffset
    case 'latest':
      return visibleEnd
    case 'offset':
      return inRange(target.offset)
    case 'timestamp':
      return position.offsetForTimestamp ?? visibleEnd
    case 'group':
      if (sourceOffset >= 0) return inRange(sourceOffset)
      return new StratalogError(
        'INVALID_REQUEST',
        `group ${target.groupId} has no committed offset for ${name}`,
        topicPartition,
      )
    case 'shift':
      if (from >= 0) return Math.min(visibleEnd, Math.max(logStartOffset, from + target.by))
      return new StratalogError('INVALID_REQUEST', `${name} has no committed offset to shift`, topicPartition)
  }
}

function checkTarget(target: ResetTarget): void {
  if (target.kind === 'offset') checkNumber('offset', target.offset, 0)
  if (target.kind === 'timestamp') checkNumber('timestamp_ms', target.timestampMs, 0)
  if (target.kind === 'shift') checkNumber('shift', target.by, -Number.MAX_SAFE_INTEGER)
}

function checkNumber(field: string, value: number, min: number): void {
  if (Number.isSafeInteger(value) && value >= min) return
  const text = `${field} is ${value}; it must be ${min} to ${Number.MAX_SAFE_INTEGER}`
  throw invalidField(field, text)
}

function keyOf({ topicId, partition }: TopicIdPartition): string {
  return `${topicId}-${partition}`
}
