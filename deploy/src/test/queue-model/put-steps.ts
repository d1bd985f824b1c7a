/**
 * Steps of the model-based queue test that enqueue jobs with random combinations of options. Each step acts on both the
 * real queue and the model of a History, which is one random test run.
 */
import assert from 'node:assert/strict'
import type { PutOptions } from '@stratalog/consumer'
import { DAY_MS, type History } from './history.ts'
import type { JobSpec } from './model.ts'

const KEYS = [null, 'eu.a', 'eu.a', 'eu.b', 'us.a']
const SCHEDULE_IDS = ['daily', 'cron'] as const

export async function put(history: History): Promise<void> {
  const { model } = history
  // Schedule ids are included, because putting a job with the id of a schedule must not affect that schedule.
  const ids = ['a', 'b', ...SCHEDULE_IDS.filter((id) => model.scheduled.has(id) && !model.wasEnqueuedToday(id))]
  const spec = randomJobSpec(history, history.chance(0.3) ? history.pick(ids) : null)
  history.log.push(`put ${JSON.stringify(spec)}`)
  await history.queue().put(spec.value, optionsOf(spec))
  model.put(spec)
}

/** Puts several jobs concurrently. They must be enqueued in the order of the calls. */
export async function putConcurrently(history: History): Promise<void> {
  const specs = Array.from({ length: history.random.integer(2, 6) }, () => {
    const spec = randomJobSpec(history, null)
    return history.chance(0.3) ? { ...spec, putId: `id of ${spec.value}` } : spec
  })
  history.log.push(`put concurrently ${JSON.stringify(specs)}`)
  await Promise.all(specs.map((spec) => history.queue().put(spec.value, optionsOf(spec))))
  for (const spec of specs) history.model.put(spec)
}

export async function putDelayed(history: History): Promise<void> {
  const first = { ...randomJobSpec(history, history.chance(0.3) ? 'later' : null), hasTtl: false }
  const count = first.putId === null ? history.random.integer(1, 5) : 1
  const specs = Array.from({ length: count }, () => ({ ...first, value: history.nextValue() }))
  const days = history.pick([1, 1, 2])
  history.log.push(`delay for ${days} days ${JSON.stringify(specs)}`)
  const options = { ...optionsOf(first), delayMs: (days - 0.5) * DAY_MS }
  const ids = await history.queue().putMany(
    specs.map(({ value }) => value),
    options,
  )
  for (const [index, spec] of specs.entries()) history.model.delay(ids[index]!, { ...spec, putId: ids[index]! }, days)
}

/**
 * Declares a schedule, possibly again, as a service does whenever it starts. The schedule's runs have no key, so their
 * order relative to other jobs is unconstrained.
 */
export async function declareSchedule(history: History): Promise<void> {
  const { model } = history
  const id = history.pick(SCHEDULE_IDS)
  if (!model.scheduled.has(id) && model.wasEnqueuedToday(id)) return
  const spec = model.scheduled.get(id)?.spec ?? { ...randomJobSpec(history, id), key: null, hasTtl: false }
  history.log.push(`schedule ${JSON.stringify(spec)}`)
  const times = id === 'daily' ? { everyMs: DAY_MS } : { cron: `0 ${CRON_HOUR} * * *` }
  await history.queue().put(spec.value, { ...optionsOf(spec), ...times })
  model.schedule(id, spec, id === 'daily')
}

/** The UTC hour of the cron schedule. It is 12 hours away, so it is reached only when the test skips a day. */
const CRON_HOUR = (new Date().getUTCHours() + 12) % 24

export async function cancel(history: History): Promise<void> {
  const id = history.pick([...history.model.scheduled.keys(), 'unknown'])
  history.log.push(`cancel ${id}`)
  const queue = history.queue()
  assert.equal(await (history.chance(0.5) ? queue.cancel(id) : queue.removeJob(id)), history.model.scheduled.delete(id))
}

function randomJobSpec(history: History, putId: string | null): JobSpec {
  return {
    value: history.nextValue(),
    key: history.pick(KEYS),
    region: history.pick(['north', 'south']),
    putId,
    priority: history.model.config.hasPriorities ? history.pick(['high', 'normal', 'low']) : 'normal',
    attemptsMax: history.chance(0.25) ? history.pick([1, 2, 4]) : null,
    hasTtl: history.chance(0.2),
    hasBackoff: history.chance(0.3),
  }
}

function optionsOf({ key, region, putId, priority, attemptsMax, hasTtl, hasBackoff }: JobSpec): PutOptions {
  return {
    headers: { region },
    ...(key !== null && { key }),
    ...(putId !== null && { id: putId }),
    ...(priority !== 'normal' && { priority }),
    ...(attemptsMax !== null && { attempts: attemptsMax }),
    ...(hasTtl && { ttlMs: DAY_MS / 2 }),
    ...(hasBackoff && { backoff: { delayMs: DAY_MS / 2, maxDelayMs: DAY_MS / 2 } }),
  }
}
