/**
 * Metrics of the consumer groups that this broker coordinates. The groups with the most lag get their own time series;
 * the rest are aggregated under one label.
 */
import type { GroupStateName } from '../../coordinator/consumer-groups/group-types.ts'
import type { GroupProgress } from '../groups/group-progress.ts'
import { type Reading, reading } from './reading.ts'
import { OTHER_LABEL } from './topic-counters.ts'

interface GroupTopicPair {
  readonly group: GroupProgress
  readonly topic: string
  readonly lagRecords: number
  readonly lagMs: number
}

const STATES: readonly GroupStateName[] = ['stable', 'reconciling', 'empty']

/** @param pairsMax the maximum number of group-topic pairs with their own series. */
export function* groupReadings(groups: readonly GroupProgress[], pairsMax: number, nowMs: number): Generator<Reading> {
  const states = new Map<string, number>(STATES.map((state) => [state, 0]))
  for (const { state } of groups) states.set(state, (states.get(state) ?? 0) + 1)
  for (const [state, count] of states) yield reading('stratalog_groups', count, { state })
  // Queue groups have their own metrics and alerts.
  const consumerGroups = groups.filter(({ isForQueues }) => !isForQueues)
  const pairs = consumerGroups.flatMap(topicsOf).sort((a, b) => b.lagMs - a.lagMs)
  // A group whose id equals the aggregate's label is always aggregated, so that the two series cannot collide.
  const ownSeriesPairs = pairs.filter(({ group }) => group.groupId !== OTHER_LABEL).slice(0, pairsMax)
  const ownSeriesGroups = new Set(ownSeriesPairs.map(({ group }) => group))
  for (const { group, topic, lagRecords, lagMs } of ownSeriesPairs)
    yield* lagReadings(group.groupId, topic, lagRecords, lagMs)
  for (const group of ownSeriesGroups) yield* memberReadings(group.groupId, [group], nowMs)
  if (ownSeriesPairs.length === pairs.length) return
  const ownSeriesSet = new Set(ownSeriesPairs)
  const aggregatedPairs = pairs.filter((each) => !ownSeriesSet.has(each))
  const lagRecords = aggregatedPairs.reduce((sum, each) => sum + each.lagRecords, 0)
  yield* lagReadings(OTHER_LABEL, OTHER_LABEL, lagRecords, aggregatedPairs[0]!.lagMs)
  const aggregatedGroups = consumerGroups.filter((group) => !ownSeriesGroups.has(group))
  if (aggregatedGroups.length > 0) yield* memberReadings(OTHER_LABEL, aggregatedGroups, nowMs)
}

/** Lists the group's topics whose lag is known. It is unknown if no offset is committed or no leader responds. */
function topicsOf(group: GroupProgress): GroupTopicPair[] {
  return group.topics.flatMap(({ topic, lagRecords, lagMs }) =>
    lagRecords === null ? [] : [{ group, topic, lagRecords, lagMs: lagMs ?? 0 }],
  )
}

function* lagReadings(group: string, topic: string, lagRecords: number, lagMs: number): Generator<Reading> {
  yield reading('stratalog_group_lag_records', lagRecords, { group, topic })
  yield reading('stratalog_group_lag_seconds', lagMs / 1000, { group, topic })
}

function* memberReadings(group: string, groups: readonly GroupProgress[], nowMs: number): Generator<Reading> {
  let memberCount = 0
  let stuckMs = 0
  for (const { memberCount: count, stop } of groups) {
    memberCount += count
    // `stop` is the position in the lagging partition that has gone longest without progress.
    if (count > 0 && stop !== null) stuckMs = Math.max(stuckMs, nowMs - stop.sinceAtMs)
  }
  yield reading('stratalog_group_members', memberCount, { group })
  yield reading('stratalog_group_stuck_seconds', stuckMs / 1000, { group })
}
