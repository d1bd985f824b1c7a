/**
 * The ageing test for clients that outlive the history they began with. The same clients run through restores into a new
 * cluster, rollbacks to snapshots, re-created topics and promotions. Every write that the surviving history has
 * acknowledged must be in it exactly once, and every reader must receive it.
 */
import assert from 'node:assert/strict'
import { createConsumer } from '@stratalog/consumer'
import { completes, TemporaryDirectory, until } from '@stratalog/test-support'
import { seededRandom } from '@stratalog/test-support/seeded-random'
import { type RunningClient, STRATALOG_CLIENTS, type StartClient } from './running-clients.ts'
import { TOPICS, TwoSites } from './two-sites.ts'

/** Fixes the state that will survive, and returns the function that loses everything after it. */
type Event = (sites: TwoSites, draw: (count: number) => number) => Promise<() => Promise<void>>

const EVENTS = {
  restore: (sites) => sites.backUp(),
  rollback: (sites) => sites.takeSnapshot(false),
  'rollback-with-the-same-epochs': (sites) => sites.takeSnapshot(true),
  're-creation': async (sites, draw) => () => sites.createTopics(1 + draw(3)),
  promotion: (sites) => sites.cutLink(),
} as const satisfies Record<string, Event>

export type EventName = keyof typeof EVENTS
export const EVENT_NAMES = Object.keys(EVENTS) as readonly EventName[]

const LOST_COUNT = 6
/** Enough to pass the offsets of the lost records. */
const NEW_COUNT = 20
const FAILED_WRITES_MAX = 5
const READ_TIMEOUT_MS = 120_000

/** Runs the events in a random order. Rejects at the first violation. */
export async function runLostHistories(
  seed: number,
  starts: readonly StartClient[],
  names: readonly EventName[] = EVENT_NAMES,
): Promise<void> {
  const random = seededRandom(seed)
  const draw = (count: number): number => Math.floor(random() * count)
  using directory = new TemporaryDirectory()
  await using sites = await TwoSites.start(directory.path)
  await sites.createTopics(2)
  const clients = starts.map((start) => start(sites.bootstrap))
  const writes = new Writes()
  const trace: string[] = []
  try {
    await writes.exchange(clients, 3)
    for (const remaining = [...names]; remaining.length > 0;) {
      const name = remaining.splice(draw(remaining.length), 1)[0]!
      trace.push(name)
      const surviving = writes.acknowledged.filter(({ topic }) => name !== 're-creation' || topic === TOPICS.jobs)
      const lose = await EVENTS[name](sites, draw)
      await writes.exchange(clients, LOST_COUNT)
      await completes(lose(), `the ${name} ends`)
      writes.acknowledged = surviving
      // Clients that start now must not get the ids of the running ones.
      const newcomers = STRATALOG_CLIENTS.slice(2).map((start) => start(sites.bootstrap))
      await writes.exchange([...clients, ...newcomers], NEW_COUNT).finally(() => closeAll(newcomers))
      await writes.assertStoredOnce(sites)
    }
  } catch (cause) {
    const errors = clients.flatMap(({ name, errors }) => errors.slice(-5).map((error) => `\n${name}: ${error}`))
    throw new Error(`seed ${seed}: ${(cause as Error).message}\nafter ${trace.join(' ')}${errors.join('')}`, { cause })
  } finally {
    await closeAll(clients)
  }
}

async function closeAll(clients: readonly RunningClient[]): Promise<void> {
  await Promise.all(clients.map(({ close }) => close()))
}

interface Write {
  readonly topic: string
  readonly value: string
}

class Writes {
  /** Those of the surviving history. */
  acknowledged: Write[] = []
  #count = 0

  /** Lets each client write until it has `count` acknowledgements, and waits until the readers have received them. */
  async exchange(clients: readonly RunningClient[], count: number): Promise<void> {
    const written = (await Promise.all(clients.map((client) => this.#write(client, count)))).flat()
    this.acknowledged.push(...written)
    for (const { name, topic, received } of clients) {
      const missing = (): string[] =>
        written
          .filter((write) => write.topic === topic && received?.has(write.value) === false)
          .map(({ value }) => value)
      await until(
        () => missing().length === 0,
        () => `${name} receives ${missing()}`,
        READ_TIMEOUT_MS,
      )
    }
  }

  async assertStoredOnce(sites: TwoSites): Promise<void> {
    await using client = sites.newClient()
    await using consumer = createConsumer(client)
    const keys: string[] = []
    const topics = [TOPICS.events, TOPICS.keys]
    for await (const { key } of await consumer.assign({ topics, from: 'earliest', until: 'end' }))
      keys.push(String(key))
    const missing = this.acknowledged.filter(({ topic, value }) => topic !== TOPICS.jobs && !keys.includes(value))
    assert.deepEqual(missing, [], 'acknowledged writes are missing')
    const repeated = keys.filter((key, index) => keys.indexOf(key) < index)
    assert.deepEqual(repeated, [], 'writes are stored twice')
  }

  async #write({ name, topic, write }: RunningClient, count: number): Promise<Write[]> {
    const written: Write[] = []
    for (let failedCount = 0; written.length < count;) {
      const value = `${name}-${this.#count++}`
      if (await completes(write(value), `the write of ${value} ends`)) written.push({ topic, value })
      else assert.ok(++failedCount < FAILED_WRITES_MAX, `the writes of ${name} keep failing`)
    }
    return written
  }
}
