/** Faults of release 0.2.0 that the comparison with the model must catch. */
import { defineMutant, type MutantDefinition, testMutantCatalogue } from '@stratalog/broker/simulation'

function mutant(name: string, file: string, find: string, replace: string): MutantDefinition<object> {
  return defineMutant(name, 'release 0.2.0', file, find, replace)
}

const ADOPTION = 'service/queues/queue-adoption.ts'
const DEAD_LETTERS = 'service/queues/dead-letter-format.ts'
const JOB_PLAN = 'service/queues/delayed-job-plan.ts'

const MUTANTS: readonly MutantDefinition<object>[] = [
  mutant('keeps-the-retention-of-an-existing-topic', ADOPTION, 'await this.#keepUnfinishedJobs(context, topic),', ''),
  mutant(
    'ignores-the-order-of-a-later-client',
    ADOPTION,
    'await this.#applyOrder(context, topic, orderConfigsOf(wanted))',
    '',
  ),
  mutant(
    'orders-a-key-within-one-partition',
    'coordinator/queues/keyed-jobs.ts',
    'key: orderingKeyOf(content),',
    'key: content.key && tracked.partition + orderingKeyOf(content),',
  ),
  mutant('omits-the-stack', DEAD_LETTERS, 'dead.error?.stack || null', 'null'),
  mutant('redrives-without-the-priority', DEAD_LETTERS, 'priorityOf(keptHeaders, partition) }', '0 }'),
  mutant('redrives-to-all-groups', DEAD_LETTERS, 'if (!group || partition < 0) return job', 'if (job) return job'),
  mutant('lets-a-redriven-job-expire', DEAD_LETTERS, 'JOB_HEADERS.redriven,', "'unused',"),
  mutant(
    'dead-letters-the-neighbours-of-a-crash',
    'coordinator/queues/crash-isolation.ts',
    '!(wasHeldWithOthers || isPrefetched)',
    'true',
  ),
  mutant(
    'keeps-an-abandoned-long-poll',
    'service/queues/polled-takes.ts',
    'const { signal } = context',
    'const { signal } = new AbortController()',
  ),
  mutant(
    'runs-a-redeclared-schedule-again',
    JOB_PLAN,
    'if (hasSameTimes || isOverdue) return former.dueMs',
    'if (isOverdue) return former.dueMs\n  if (hasSameTimes) return dueMs',
  ),
  mutant(
    'replaces-a-schedule-by-a-plain-put',
    JOB_PLAN,
    'this.set({ ...job, jobId: immediateId(job.jobId) })',
    'this.set(job)',
  ),
  mutant(
    'keeps-the-schedules-of-a-deleted-queue',
    'service/queues/delayed-job-binding.ts',
    'if (topicId === null || (isMarkerReliable && marker.topicId !== topicId)) {',
    'if (topicId === null) return\n    if (false) {',
  ),
]

testMutantCatalogue({
  bugs: MUTANTS,
  sample: ['ignores-the-order-of-a-later-client'],
  sources: new URL('../../../../broker/src/', import.meta.url),
  script: new URL('./mutant-process.ts', import.meta.url),
  stuckMs: 300_000,
  budgetMs: 600_000,
})
