/**
 * The ageing test: applies a random history to a topic while groups stop and resume. Every group must receive every
 * retained record that it has not committed, and none may be reset unless a record that it has not read was deleted.
 */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { seededRandom } from '@stratalog/broker/testing'
import { AgedTopic, BROKER_IDS, TOPIC_KINDS, type TopicKind } from './aged-topic.ts'
import type { PartitionContents, SeenRecord } from './ledger.ts'
import type { Reader } from './readers.ts'

const ROUND_COUNT = 6
const STEPS_PER_ROUND = 5
const PARTITION_COUNT_MAX = 3
/** More than the runs of control batches that a log remembers. */
const BURST_TRANSACTIONS = 40
const SESSION_TIMEOUT_MS = 120_000
const PROBE_INTERVAL_MS = 200

/** Returns an integer below `count`. */
type Draw = (count: number) => number
type Step = (topic: AgedTopic, draw: Draw) => Promise<unknown>

const keyOf = (draw: Draw): string => `key-${draw(5)}`

const STEPS: Readonly<Record<string, Step>> = {
  write: (topic, draw) => Promise.all(Array.from({ length: 1 + draw(8) }, () => topic.write(keyOf(draw)))),
  commit: (topic, draw) => topic.commit(keyOf(draw)),
  burst: async (topic, draw) => {
    for (let count = 0; count < BURST_TRANSACTIONS; count++) await topic.commit(keyOf(draw))
  },
  abort: (topic, draw) => topic.abort(keyOf(draw), draw(topic.ledgers.length)),
  passTime: async (topic) => topic.passTime(),
  expire: (topic) => topic.expire(),
  offload: (topic) => topic.offload(),
  deleteRecords: async (topic, draw) => {
    const partition = draw(topic.ledgers.length)
    const { records, endOffset } = topic.ledgers[partition]!
    await topic.deleteRecords(partition, records[records.length - draw(4)]?.offset ?? endOffset)
  },
  elect: (topic, draw) => topic.elect(draw(topic.ledgers.length)),
  restart: (topic, draw) => topic.cluster.brokers[draw(BROKER_IDS.length)]!.restart(),
  move: (topic, draw) => {
    const first = draw(BROKER_IDS.length)
    return topic.move(draw(topic.ledgers.length), [...BROKER_IDS, ...BROKER_IDS].slice(first, first + 3))
  },
  addPartition: async (topic) => topic.ledgers.length < PARTITION_COUNT_MAX && (await topic.addPartition()),
}

export interface HistoryResult {
  /** How often a group resumed in a partition, and how often it had to be reset there. */
  readonly resumeCount: number
  readonly resetCount: number
}

/** Rejects at the first violation. The seed fixes the steps, but not the timing. */
export async function runAgeingHistory(seed: number, readers: readonly Reader[]): Promise<HistoryResult> {
  const random = seededRandom(seed)
  const draw: Draw = (count) => Math.floor(random() * count)
  const kinds = Object.keys(TOPIC_KINDS) as TopicKind[]
  const trace: string[] = [kinds[seed % kinds.length]!]
  const groups = readers.map((reader) => ({ reader, positions: new Map<number, number>() }))
  const result = { resumeCount: 0, resetCount: 0 }
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-ageing-'))
  try {
    await using topic = await AgedTopic.start(trace[0] as TopicKind, directory)
    for (let round = 0; round < ROUND_COUNT; round++) {
      for (let count = 0; round > 0 && count < STEPS_PER_ROUND; count++) {
        const [name, step] = Object.entries(STEPS)[draw(Object.keys(STEPS).length)]!
        trace.push(name)
        await step(topic, draw)
        await checkedContents(topic)
      }
      const resuming = groups.filter(() => round === 0 || round === ROUND_COUNT - 1 || draw(4) > 0)
      trace.push(`resume(${resuming.map(({ reader }) => reader.group)})`)
      const seen = await catchUp(
        topic,
        resuming.map(({ reader }) => reader),
      )
      const contents = await checkedContents(topic)
      for (const [index, { reader, positions }] of resuming.entries()) {
        for (const [partition, ledger] of topic.ledgers.entries()) {
          const records = seen[index]!.filter((record) => record.partition === partition)
          trace.push(`check(${reader.group}, ${partition})`)
          if (ledger.checkSession(positions.get(partition), records, contents[partition]!)) result.resetCount++
          if (positions.has(partition)) result.resumeCount++
          positions.set(partition, records.at(-1)!.offset + 1)
          trace.pop()
        }
      }
    }
    return result
  } catch (cause) {
    throw new Error(`seed ${seed}: ${(cause as Error).message}\nafter ${trace.join(' ')}`, { cause })
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

async function checkedContents(topic: AgedTopic): Promise<PartitionContents[]> {
  const contents = await topic.observe()
  for (const [partition, ledger] of topic.ledgers.entries()) ledger.checkContents(contents[partition]!)
  return contents
}

/**
 * Runs the readers until each has received the last record of every partition. A reader that starts at the end receives
 * only later records, so a partition gets further ones until all readers have received one of it.
 */
async function catchUp(topic: AgedTopic, readers: readonly Reader[]): Promise<SeenRecord[][]> {
  const probe = (partition: number): Promise<number> => topic.write(`probe-${process.hrtime.bigint()}`, partition)
  await Promise.all([...topic.ledgers.keys()].map(probe))
  const seen = readers.map((): SeenRecord[] => [])
  const stopping = new AbortController()
  const sessions = readers.map(({ read }, index) =>
    read(topic.cluster.bootstrap, (record) => seen[index]!.push(record), stopping.signal).finally(() =>
      stopping.abort(),
    ),
  )
  const ended = Promise.allSettled(sessions)
  const haveReached = (partition: number, end: number): boolean =>
    seen.every((records) => records.some((record) => record.partition === partition && record.offset + 1 >= end))
  try {
    for (const deadlineMs = performance.now() + SESSION_TIMEOUT_MS; !stopping.signal.aborted;) {
      await topic.observe()
      if (topic.ledgers.every(({ endOffset }, partition) => haveReached(partition, endOffset))) break
      assert.ok(
        performance.now() < deadlineMs,
        `a group is stuck: ${JSON.stringify(seen.map((each) => each.slice(-3)))}`,
      )
      await sleep(PROBE_INTERVAL_MS)
      await Promise.all([...topic.ledgers.keys()].filter((partition) => !haveReached(partition, 0)).map(probe))
    }
  } finally {
    stopping.abort()
    await ended
  }
  await Promise.all(sessions)
  return seen
}
