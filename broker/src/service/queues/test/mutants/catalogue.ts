/** Mutants (deliberate bugs) of the code for delayed jobs, which the simulation must catch. */
import { defineMutant, type MutantDefinition } from 'raft-ts/testing'

// The origins of the bugs that the mutants reproduce.
const FROM_THIS_PROJECT = 'this project'
const FROM_RELEASE_0_2_0 = 'release 0.2.0'
// The files that are mutated.
const BINDING = 'queues/delayed-job-binding.ts'
const INTAKE = 'queues/delayed-job-intake.ts'
const PLAN = 'queues/delayed-job-plan.ts'
const SENDER = 'queues/delayed-job-sender.ts'
const TABLE = 'queues/delayed-job-table.ts'

export const DELAYED_MUTANTS: readonly MutantDefinition<object>[] = [
  defineMutant(
    'takes-a-full-queue-for-an-answer-after-silence',
    FROM_THIS_PROJECT,
    SENDER,
    "        if (error.code !== 'QUEUE_FULL') mayBeWritten = true\n",
    '',
  ),
  defineMutant(
    'repeats-a-dispatch-and-uses-its-sequence-again',
    'rocketmq#7927',
    SENDER,
    '    if (isRetry) this.#producers.delete(partitionKeyOf(dispatch))\n    else this.#advanceProducer(dispatch)',
    '    if (!isRetry) this.#advanceProducer(dispatch)',
  ),
  defineMutant(
    'forgets-what-a-former-coordinator-has-begun',
    'pulsar#20099',
    'queues/delayed-queue.ts',
    '      if (!wasRecovered && !isSuspended) await this.#sender.recover()\n',
    '',
  ),
  defineMutant(
    'puts-jobs-again-whose-removal-is-not-written',
    FROM_THIS_PROJECT,
    TABLE,
    'unsavedKeys.has(keyOf(job)) || ',
    '',
  ),
  defineMutant(
    'passes-jobs-that-come-due-before-the-next-one',
    'bullmq#1658',
    TABLE,
    '      if (earliestDueMs <= this.#scannedUntilMs) this.#restartScan()\n',
    '',
  ),
  defineMutant(
    'puts-a-job-again-that-has-its-id',
    FROM_THIS_PROJECT,
    PLAN,
    'value.isPut ? dueMs > this.#expiryTimeMs :',
    'value.isPut ? false :',
  ),
  defineMutant(
    'keeps-what-was-replaced',
    FROM_THIS_PROJECT,
    PLAN,
    '[...this.#changed.keys()].flatMap',
    '[...this.#changed.keys()].slice(1).flatMap',
  ),
  defineMutant(
    'ends-a-repeated-job-with-its-first-time',
    'nats-server#8308',
    SENDER,
    'if (dueMs !== null) return { ...job, dueMs, value }',
    'if (dueMs !== null && dueMs < 0) return { ...job, dueMs, value }',
  ),
  defineMutant('orders-jobs-by-id', FROM_RELEASE_0_2_0, INTAKE, '        sequence: sequence + index,\n', ''),
  defineMutant('ignores-the-request-id', FROM_RELEASE_0_2_0, INTAKE, "requestId === ''", 'true'),
  defineMutant('stores-jobs-for-a-replaced-topic', FROM_THIS_PROJECT, INTAKE, '    await topics.tryCatchUp()\n', ''),
  defineMutant(
    'keeps-the-jobs-of-a-deleted-topic',
    FROM_RELEASE_0_2_0,
    BINDING,
    'isMarkerReliable && marker.topicId !== topicId',
    'false',
  ),
  defineMutant(
    'runs-a-schedule-at-each-declaration',
    FROM_RELEASE_0_2_0,
    PLAN,
    'redeclaredRunMs(former, job, isRelative, this.#nowMs)',
    'job.dueMs',
  ),
  defineMutant(
    'replaces-a-schedule-with-a-plain-job',
    FROM_RELEASE_0_2_0,
    PLAN,
    'this.set({ ...job, jobId: immediateId(job.jobId) })',
    'this.set(job)',
  ),
  defineMutant(
    'acknowledges-a-job-before-it-is-in-the-queue',
    FROM_THIS_PROJECT,
    INTAKE,
    'table.whenRemoved(overdue,',
    'table.whenRemoved([],',
  ),
]

/** The names of the mutants that the simulation catches quickly. */
export const QUICK_DELAYED_MUTANTS: readonly string[] = ['keeps-the-jobs-of-a-deleted-topic']
