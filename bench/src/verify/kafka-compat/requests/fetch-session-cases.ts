/** Comparison cases for incremental fetch sessions (KIP-227): epochs, response contents, and how a session ends. */
import { DeleteTopics, type Draft, Fetch, type FetchRequest, Produce } from '@stratalog/kafka'
import { iterateBatches } from '@stratalog/proto/records'
import { type RequestCase, type RequestTarget, requestCase } from './request-case.ts'
import { batchOf, createTopic } from './topics.ts'

const PARTITION_COUNT = 3

/** The client side of one fetch session, on a dedicated topic. */
class Session {
  readonly #target: RequestTarget
  readonly #topic: string
  readonly #topicId: string
  #id = 0

  private constructor(target: RequestTarget, topic: string, topicId: string) {
    this.#target = target
    this.#topic = topic
    this.#topicId = topicId
  }

  static async create(target: RequestTarget, topic: string): Promise<Session> {
    return new Session(target, topic, await createTopic(target, topic, {}, PARTITION_COUNT))
  }

  /**
   * Fetches at `offsets`, which maps partitions to offsets. Returns the error code, whether the response has the same,
   * a new or no session id, and a summary of each partition in the response.
   */
  async fetch(
    sessionEpoch: number,
    offsets: Readonly<Record<number, number>> = {},
    { version = 17, forget = [], ...request }: Draft<FetchRequest> & { version?: number; forget?: number[] } = {},
  ): Promise<unknown> {
    const topicReference = version >= 13 ? { topicId: this.#topicId } : { topic: this.#topic }
    const partitions = Object.entries(offsets).map(([partition, fetchOffset]) => ({
      partition: Number(partition),
      fetchOffset,
      partitionMaxBytes: 2 ** 20,
    }))
    const { errorCode, sessionId, responses } = await this.#target.connection.call(Fetch, version, {
      sessionId: this.#id,
      sessionEpoch,
      topics: partitions.length === 0 ? [] : [{ ...topicReference, partitions }],
      forgottenTopicsData: forget.length === 0 ? [] : [{ ...topicReference, partitions: forget }],
      ...request,
    })
    const session = sessionId === this.#id ? 'same' : 'new'
    if (sessionId !== 0) this.#id = sessionId
    const partitionSummaries = responses.flatMap((topic) =>
      topic.partitions.map(({ partitionIndex, errorCode, highWatermark, records }) => {
        const batchCount = [...iterateBatches(records ?? Buffer.alloc(0))].length
        return `${partitionIndex}: error ${errorCode}, end ${highWatermark}, ${batchCount} batches`
      }),
    )
    return [errorCode, sessionId === 0 ? 'none' : session, ...partitionSummaries.sort()]
  }

  async produce(...partitions: number[]): Promise<void> {
    const topicData = [
      { name: this.#topic, partitionData: partitions.map((index) => ({ index, records: batchOf(1) })) },
    ]
    await this.#target.connection.call(Produce, 9, { acks: -1, timeoutMs: 10_000, topicData })
  }
}

const ALL_FROM_START = { 0: 0, 1: 0, 2: 0 }

export const sessionCases: readonly RequestCase[] = [
  requestCase('a session responds with the partitions that have changed', async (target) => {
    const session = await Session.create(target, 'session-changes')
    const results = [await session.fetch(0, ALL_FROM_START), await session.fetch(1)]
    await session.produce(1)
    results.push(await session.fetch(2), await session.fetch(3), await session.fetch(4, { 1: 1 }))
    results.push(
      await session.fetch(5, { 2: 9, 7: 0 }),
      await session.fetch(6),
      await session.fetch(7, { 2: 0 }, { forget: [7] }),
    )
    return results
  }),
  requestCase('a session rotates its partitions under the byte limit', async (target) => {
    const session = await Session.create(target, 'session-rotation')
    await session.produce(0, 1, 2)
    const results = [await session.fetch(0, ALL_FROM_START, { maxBytes: 1 })]
    for (let epoch = 1; epoch <= 4; epoch++) results.push(await session.fetch(epoch, {}, { maxBytes: 1 }))
    return results
  }),
  requestCase('a session rejects wrong epochs and a change between names and ids', async (target) => {
    const session = await Session.create(target, 'session-epochs')
    return [
      await session.fetch(0, ALL_FROM_START),
      await session.fetch(2),
      await session.fetch(-2),
      await session.fetch(1, {}, { version: 12 }),
      await session.fetch(1),
      await session.fetch(1),
    ]
  }),
  requestCase('a session ends when it is closed, replaced or emptied', async (target) => {
    const session = await Session.create(target, 'session-ends')
    return [
      [await session.fetch(0, ALL_FROM_START), await session.fetch(-1, { 0: 0 }), await session.fetch(1)],
      [await session.fetch(0, ALL_FROM_START), await session.fetch(0, { 0: 0 }), await session.fetch(1)],
      [await session.fetch(2, { 1: 0 }, { forget: [0, 1, 2] }), await session.fetch(3)],
      [await session.fetch(0), await session.fetch(1, { 0: 0 })],
    ]
  }),
  requestCase('a session on a topic that is deleted and created again', async (target) => {
    const session = await Session.create(target, 'session-recreated')
    await session.fetch(0, { 0: 0 })
    await target.connection.call(DeleteTopics, 5, { topicNames: ['session-recreated'], timeoutMs: 10_000 })
    await createTopic(target, 'session-recreated')
    return [await session.fetch(1), await session.fetch(2)]
  }),
]
