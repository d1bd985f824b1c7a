/**
 * Steps of the randomized queue test that perform operator actions or advance the clock. Each step is applied to both
 * the real queue and a reference model. A `History` is one test run, with its broker, its model and a log of its steps.
 */
import assert from 'node:assert/strict'
import { clusterSource } from '@stratalog/consumer'
import { DEAD_SUFFIX } from '@stratalog/proto'
import { DAY_MS, GROUPS, type History } from './history.ts'
import { QUEUE } from './model.ts'
import { acknowledgeHeld, PRIORITY_PARTITIONS } from './worker-steps.ts'

/** Limits how far the steps advance the clock, so that no dead letter reaches its retention of 30 days. */
const DAYS_MAX = 22

/** Advances the clock by one day, or by nine days, which exceeds the default retention of a topic. */
export function passTime(history: History): void {
  const days = history.pick([1, 1, 1, 9])
  if (history.passedDays + days <= DAYS_MAX) passDays(history, days)
}

export function passDays(history: History, days: number): void {
  history.log.push(`${days} days pass`)
  history.passedDays += days
  history.broker.passTime(days * DAY_MS)
  history.model.passDays(days)
}

export async function togglePause(history: History): Promise<void> {
  const { paused } = history.model
  const group = history.pick([...paused, ...paused, ...GROUPS])
  const isResumed = paused.delete(group)
  history.log.push(`${isResumed ? 'resume' : 'pause'} ${group}`)
  if (!isResumed) paused.add(group)
  await (isResumed ? history.queue(group).resume() : history.queue(group).pause())
}

export async function redrive(history: History): Promise<void> {
  const { model } = history
  const { dead } = history.queue()
  const all = await Array.fromAsync(dead.jobs())
  const letters = all.length === 0 || history.chance(0.5) ? all : [history.pick(all)]
  history.log.push(`redrive ${letters.map(({ value, group }) => `${value} of ${group}`)}`)
  const endsBefore = await priorityEnds(history)
  assert.equal(await dead.retry(letters === all ? {} : { ids: letters.map(({ id }) => id) }), letters.length)
  const addedCounts = (await priorityEnds(history)).map((end, partition) => end - endsBefore[partition]!)
  for (const { value, group } of letters) {
    const letter = model.deadLetters.find((each) => each.group === group && each.spec.value === JSON.parse(`${value}`))!
    model.redrive(letter)
    // A redriven job keeps its original id, so only the log shows its priority.
    const { priority } = letter.spec
    if (addedCounts.length > 0)
      assert.ok(addedCounts[PRIORITY_PARTITIONS[priority]]!-- > 0, `${value} is not ${priority}`)
  }
}

/** Returns the end offset of each partition; none unless the priority alone decides the partition. */
async function priorityEnds({ client, model: { config } }: History): Promise<number[]> {
  if (!config.hasPriorities || config.isKeyOrdered) return []
  const partitions = Object.values(PRIORITY_PARTITIONS).map((partition) => ({ topic: QUEUE, partition }))
  return (await clusterSource(client).bounds(partitions)).map(({ visibleEnd }) => visibleEnd)
}

export async function removeJob(history: History): Promise<void> {
  const group = history.pick(GROUPS)
  const queue = history.queue(group)
  const jobs = (await Array.fromAsync(queue.jobs())).filter(({ state }) => state !== 'taken')
  // The model cannot distinguish the runs of a schedule.
  const unique = jobs.filter(
    ({ value }) => history.model.entriesOf(group).filter(({ spec }) => spec.value === value).length === 1,
  )
  if (unique.length === 0) return
  const { id, value } = history.pick(unique)
  history.log.push(`remove ${value} for ${group}`)
  assert.equal((await queue.getJob(id))?.value, value)
  assert.equal(await queue.removeJob(id), true)
  assert.equal(await queue.getJob(id), null)
  history.model.remove(history.model.entriesOf(group).find(({ spec }) => spec.value === value)!)
}

export async function purge(history: History): Promise<void> {
  const group = history.pick(GROUPS)
  if (history.heldJobs.some(({ entry }) => entry.group === group)) return
  history.log.push(`purge ${group}`)
  await history.queue(group).purge()
  history.model.purge(group)
}

export async function addPartitions(history: History): Promise<void> {
  if (history.model.config.hasPriorities) return
  history.log.push(`grow to ${++history.partitionCount} partitions`)
  await history.client.admin.addPartitions(QUEUE, history.partitionCount)
}

/**
 * Restarts the broker. Jobs that workers hold are redelivered, and the interrupted attempt may not be counted. Those
 * that are expired or on their final attempt are acknowledged first, because the model cannot predict whether they
 * would be dead-lettered.
 */
export async function restart(history: History): Promise<void> {
  const { model } = history
  for (const held of history.heldJobs) {
    if (model.attemptsLeft(held.entry) <= 0 || model.isExpired(held.entry)) await acknowledgeHeld(history, held)
  }
  history.log.push(`restart while ${history.heldJobs.map(({ job }) => job.value)} are taken`)
  await history.broker.restart()
  for (const { entry } of history.heldJobs) {
    model.release(entry)
    entry.isAttemptUncertain = true
  }
  await history.abandonHeldJobs()
}

/** Deletes the queue and creates it again. The new queue must inherit nothing from the deleted one. */
export async function recreate(history: History): Promise<void> {
  history.log.push('delete the queue')
  await history.client.admin.deleteTopic(QUEUE)
  await history.abandonHeldJobs()
  const topics = await history.client.admin.listTopics()
  if (topics.some(({ name }) => name === QUEUE + DEAD_SUFFIX))
    await history.client.admin.deleteTopic(QUEUE + DEAD_SUFFIX)
  if (history.chance(0.3)) await history.broker.restart()
  await history.create()
}
