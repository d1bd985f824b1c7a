/**
 * The queue metrics that this broker reports, per (queue, group) pair. The pairs with the oldest jobs have their own
 * series; the rest are aggregated.
 */
import { DEAD_SUFFIX } from '@stratalog/proto'
import {
  type Backlog,
  type DetailedBacklog,
  type JobCounts,
  oldestAgeMs,
  totalCounts,
  unfinishedCount,
} from '../queues/backlog.ts'
import { isDeadLetterQueue } from '../queues/dead-letter-format.ts'
import { type Reading, reading } from './reading.ts'
import { OTHER_LABEL } from './topic-counters.ts'

type BacklogWithOutcomes = Backlog & Pick<DetailedBacklog, 'outcomes'>

const STATES = ['ready', 'taken', 'delayed'] as const

/**
 * Yields the current samples of all queue metrics.
 * @param pairsMax the maximum number of (queue, group) pairs with their own series. It also limits the number of queues
 * with their own dead-letter series.
 */
export function* queueReadings(
  backlogs: readonly BacklogWithOutcomes[],
  pairsMax: number,
  nowMs: number,
): Generator<Reading> {
  const isDeadLetterBacklog = ({ queue, groupId }: Backlog): boolean => isDeadLetterQueue(queue) && groupId === queue
  const oldestJobTimeMs = ({ counts }: Backlog): number => counts?.oldestAtMs ?? Number.MAX_SAFE_INTEGER
  const groups = backlogs
    .filter((each) => !isDeadLetterBacklog(each))
    .sort((a, b) => oldestJobTimeMs(a) - oldestJobTimeMs(b))
  for (const each of groups.slice(0, pairsMax)) {
    yield* groupReadings(each.queue, each.groupId, [each], nowMs)
    yield* outcomeReadings(each)
  }
  if (groups.length > pairsMax) yield* groupReadings(OTHER_LABEL, OTHER_LABEL, groups.slice(pairsMax), nowMs)
  yield* deadLetterReadings(backlogs.filter(isDeadLetterBacklog), pairsMax)
}

function* groupReadings(queue: string, group: string, backlogs: readonly Backlog[], nowMs: number): Generator<Reading> {
  const labels = { queue, group }
  const workerCount = backlogs.reduce((sum, each) => sum + each.workerCount, 0)
  yield reading('stratalog_queue_workers', workerCount, labels)
  yield reading('stratalog_queue_paused', Number(backlogs.every(({ isPaused }) => isPaused)), labels)
  const known: readonly JobCounts[] = backlogs.flatMap(({ counts }) => counts ?? [])
  if (known.length === 0) return
  const total = totalCounts(known)
  for (const state of STATES) yield reading('stratalog_queue_jobs', total[state], { queue, group, state })
  const ageMs = oldestAgeMs(total, nowMs)
  if (ageMs !== null) yield reading('stratalog_queue_oldest_job_seconds', ageMs / 1000, labels)
}

/** Outcome counters have no aggregate series, because a sum over a changing set of groups is not monotonic. */
function* outcomeReadings({ queue, groupId: group, outcomes }: BacklogWithOutcomes): Generator<Reading> {
  const counts = { completed: outcomes.completed, retried: outcomes.retried, dead_lettered: outcomes.deadLettered }
  for (const [outcome, count] of Object.entries(counts))
    yield reading('stratalog_queue_outcomes_total', count, { queue, group, outcome })
}

function* deadLetterReadings(backlogs: readonly Backlog[], queuesMax: number): Generator<Reading> {
  const queues = backlogs
    .flatMap(({ queue, counts }) => (counts === null ? [] : [{ queue, count: unfinishedCount(counts) }]))
    .sort((a, b) => b.count - a.count)
  for (const { queue, count } of queues.slice(0, queuesMax)) {
    yield reading('stratalog_queue_dead_letters', count, { queue: queue.slice(0, -DEAD_SUFFIX.length) })
  }
  if (queues.length <= queuesMax) return
  const aggregatedCount = queues.slice(queuesMax).reduce((sum, { count }) => sum + count, 0)
  yield reading('stratalog_queue_dead_letters', aggregatedCount, { queue: OTHER_LABEL })
}
