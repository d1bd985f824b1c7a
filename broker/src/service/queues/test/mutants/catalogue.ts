/** Mutants of the delayed jobs, which the simulation must catch. */
import { type PlantedBug, plant } from 'raft-ts/testing'

// The origins of the bugs that the mutants reproduce.
const OWN = 'this project'
const RELEASED = 'release 0.2.0'
// The files that are mutated.
const BINDING = 'queues/delayed-job-binding.ts'
const INTAKE = 'queues/delayed-job-intake.ts'
const PLAN = 'queues/delayed-job-plan.ts'
const SENDER = 'queues/delayed-job-sender.ts'
const TABLE = 'queues/delayed-job-table.ts'

export const DELAYED_MUTANTS: readonly PlantedBug<object>[] = [
  plant(
    'takes-a-full-queue-for-an-answer-after-silence',
    OWN,
    SENDER,
    "        if (error.code !== 'QUEUE_FULL') mayBeWritten = true\n",
    '',
  ),
  plant(
    'repeats-a-dispatch-and-uses-its-sequence-again',
    'rocketmq#7927',
    SENDER,
    '    this.#producers.set(partitionKeyOf(dispatch), {',
    '    if (!isRetry) this.#producers.set(partitionKeyOf(dispatch), {',
  ),
  plant(
    'forgets-what-a-former-coordinator-has-begun',
    'pulsar#20099',
    'queues/delayed-queue.ts',
    '      if (!wasRecovered) await this.#sender.recover()\n',
    '',
  ),
  plant('puts-jobs-again-whose-removal-is-not-written', OWN, TABLE, 'unsavedNames.has(nameOf(job)) || ', ''),
  plant(
    'passes-jobs-that-come-due-before-the-next-one',
    'bullmq#1658',
    TABLE,
    '      if (firstDueMs <= this.#scannedUntilMs) this.#restartScan()\n',
    '',
  ),
  plant('puts-a-job-again-that-has-its-id', OWN, PLAN, 'value.isPut ? dueMs > this.#nowMs :', 'value.isPut ? false :'),
  plant(
    'keeps-what-was-replaced',
    OWN,
    PLAN,
    '[...this.#changed.keys()].flatMap',
    '[...this.#changed.keys()].slice(1).flatMap',
  ),
  plant(
    'ends-a-repeated-job-with-its-first-time',
    'nats-server#8308',
    SENDER,
    'if (dueMs !== null) return { ...job, dueMs, value }',
    'if (dueMs !== null && dueMs < 0) return { ...job, dueMs, value }',
  ),
  plant('orders-jobs-by-id', RELEASED, INTAKE, '        ...(storesSequences && { sequence: sequence + index }),\n', ''),
  plant('generates-unordered-ids', RELEASED, INTAKE, 'generatedId(sequence + index,', 'generatedId(sequence - index,'),
  plant('ignores-the-request-id', RELEASED, INTAKE, "requestId === '' || isDeduplicated", 'true'),
  plant('stores-jobs-for-a-replaced-topic', OWN, INTAKE, '    await topics.tryCatchUp()\n', ''),
  plant('keeps-the-jobs-of-a-deleted-topic', RELEASED, BINDING, 'isReliable && marker.topicId !== topicId', 'false'),
  plant(
    'runs-a-schedule-at-each-declaration',
    RELEASED,
    PLAN,
    'redeclaredRunMs(former, job, isRelative, this.#nowMs)',
    'job.dueMs',
  ),
  plant(
    'replaces-a-schedule-with-a-plain-job',
    RELEASED,
    PLAN,
    'this.set(usesPlainId ? job :',
    'this.set(true ? job :',
  ),
  plant(
    'acknowledges-a-job-before-it-is-in-the-queue',
    OWN,
    INTAKE,
    'table.whenRemoved(overdue,',
    'table.whenRemoved([],',
  ),
]

/** The names of the mutants that the simulation catches quickly. */
export const QUICK_DELAYED_MUTANTS: readonly string[] = ['keeps-the-jobs-of-a-deleted-topic']
