/**
 * The worker steps of the randomized queue test. Each delivery is checked against a model of the queue. A `History` is
 * the state of one random run.
 */
import assert from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Job } from '@stratalog/consumer'
import { DAY_MS, DEADLINE_MS, GROUPS, type HeldJob, type History } from './history.ts'
import { type Entry, QUEUE } from './model.ts'
import { withinDeadline } from './observations.ts'

export const PRIORITY_PARTITIONS = { normal: 0, high: 1, low: 2 } as const
const OUTCOMES = ['done', 'done', 'done', 'fail', 'retry now', 'retry now', 'retry later'] as const

export async function take(history: History): Promise<void> {
  const group = history.pick(GROUPS)
  await acknowledgeSuspects(history, group)
  const isJobExpected = history.model.deliverable(group).length > 0
  const worker = history.newWorker(group)
  const job = await worker.take({ waitMs: isJobExpected ? DEADLINE_MS : 0 })
  history.log.push(`${group} takes ${job?.value ?? 'nothing'}`)
  if (job === null) await worker.close()
  else history.heldJobs.push({ newWorker: worker, job, entry: checkDelivery(history, group, job) })
  assert.equal(job !== null, isJobExpected, 'a job must be delivered exactly when the model has one')
}

export async function acknowledge(history: History): Promise<void> {
  if (history.heldJobs.length > 0) await acknowledgeHeld(history, history.pick(history.heldJobs))
}

export async function acknowledgeHeld(history: History, held: HeldJob): Promise<void> {
  history.heldJobs = history.heldJobs.filter((each) => each !== held)
  await using worker = held.newWorker
  if (history.chance(0.2)) {
    await held.job.progress({ percent: 50 })
    assert.deepEqual(await worker.getJob(held.job.id).then((job) => job && 'progress' in job && job.progress), {
      percent: 50,
    })
  }
  const error = drawOutcome(history, held.entry)
  if (error === null) await held.job.done()
  else if (error.decision === 'fail') await held.job.fail(error)
  else await held.job.retry({ error, ...(error.decision !== 'retry' && { delayMs: error.decision.retryAfterMs }) })
}

/**
 * Runs a worker until the group has no job that it may receive.
 * @param mayFail whether jobs may fail at random. If false, every job succeeds.
 */
export async function work(history: History, group: string = history.pick(GROUPS), mayFail = true): Promise<void> {
  const { model } = history
  await acknowledgeSuspects(history, group)
  if (model.deliverable(group).length === 0) return
  const concurrency = history.pick([1, 1, 3])
  history.log.push(`${group} runs with concurrency ${concurrency}`)
  const { promise: drained, resolve, reject } = Promise.withResolvers<void>()
  const deadline = setTimeout(() => reject(new Error(`${group} did not receive its jobs`)), DEADLINE_MS)
  const worker = history.newWorker(group)
  let runningCount = 0
  const handler = async (job: Job<string>): Promise<void> => {
    const entry = checkDelivery(history, group, job)
    runningCount++
    await nextTurn()
    const error = drawOutcome(history, entry, mayFail)
    if (--runningCount === 0 && model.deliverable(group).length === 0) resolve()
    if (error !== null) throw error
  }
  const onError = (error: unknown): PlannedFailure['decision'] => {
    if (error instanceof PlannedFailure) return error.decision
    reject(error)
    return 'retry'
  }
  worker.run({ concurrency, handler, onError }).catch(reject)
  await drained.finally(() => {
    clearTimeout(deadline)
    return worker.close()
  })
}

/**
 * Simulates a worker that crashes while it holds jobs. If it held one job, that job has failed an attempt. If it held
 * several, each becomes a "suspect": a job that may have caused the crash.
 */
export async function crash(history: History): Promise<void> {
  const { model } = history
  const group = history.pick(GROUPS)
  await acknowledgeSuspects(history, group)
  if (model.deliverable(group).length === 0) return
  const client = history.connect()
  const taking = history.newWorker(group, client).take({ count: 3, waitMs: DEADLINE_MS })
  const jobs = await taking.finally(() => client.close())
  history.log.push(`${group} crashes with ${jobs.map(({ value }) => value)}`)
  assert.ok(jobs.length > 0, 'a job must be delivered if the model has one')
  for (const entry of jobs.map((job) => checkDelivery(history, group, job))) {
    if (jobs.length === 1) model.retry(entry, null, 0)
    else model.markSuspect(entry)
  }
}

/** Starts an HTTP long poll and disconnects. The abandoned poll must not receive a later job and use up an attempt. */
export async function abandonPoll(history: History): Promise<void> {
  const group = history.pick(GROUPS)
  if (history.model.deliverable(group).length > 0) return
  history.log.push(`${group} abandons a long poll`)
  const untilWaitingWorkers = (count: number): Promise<void> =>
    withinDeadline(async () => assert.equal((await history.queue(group).stats()).waitingWorkers, count))
  await untilWaitingWorkers(0)
  const abort = new AbortController()
  const url = `http://${history.broker.bootstrap}/v1/queues/${QUEUE}/take?group=${group}&waitMs=60000`
  const poll = assert.rejects(fetch(url, { method: 'POST', signal: abort.signal }), { name: 'AbortError' })
  await untilWaitingWorkers(1).finally(() => abort.abort())
  await poll
  await untilWaitingWorkers(0)
}

/** Acknowledges the suspect jobs that the group's workers hold, because they may block delivery of other suspects. */
async function acknowledgeSuspects(history: History, group: string): Promise<void> {
  for (const held of history.heldJobs) {
    if (held.entry.group === group && held.entry.isSuspect) await acknowledgeHeld(history, held)
  }
}

class PlannedFailure extends Error {
  readonly decision: 'retry' | 'fail' | { readonly retryAfterMs: number }

  constructor(value: string, decision: PlannedFailure['decision']) {
    super(`failure of ${value}`)
    this.decision = decision
  }
}

/** Picks a random outcome for an attempt, and applies it to the model. Returns the failure, or null for success. */
function drawOutcome(history: History, entry: Entry, mayFail = true): PlannedFailure | null {
  const { model } = history
  const { value, hasBackoff } = entry.spec
  const outcome = mayFail ? history.pick(OUTCOMES) : 'done'
  history.log.push(`  ${value}: ${outcome}`)
  if (outcome === 'done') {
    model.finish(entry)
    return null
  }
  // An expired job is failed explicitly, because after a retry the reason in its dead letter would be unspecified.
  if (outcome === 'fail' || model.isExpired(entry)) {
    model.fail(entry, `failure of ${value}`)
    return new PlannedFailure(value, 'fail')
  }
  const days = outcome === 'retry now' ? 0 : 1
  model.retry(entry, `failure of ${value}`, days)
  return new PlannedFailure(value, days === 1 && hasBackoff ? 'retry' : { retryAfterMs: (days * DAY_MS) / 2 })
}

function checkDelivery({ model }: History, group: string, job: Job<string>): Entry {
  const entry = model.deliver(group, job)
  const { key, putId, priority } = entry.spec
  assert.deepEqual({ key: job.key, putId: job.putId }, { key, putId })
  if (model.config.hasPriorities && (key === null || !model.config.isKeyOrdered)) {
    assert.equal(Number.parseInt(job.id, 10), PRIORITY_PARTITIONS[priority], `${job.value} has priority ${priority}`)
  }
  return entry
}
