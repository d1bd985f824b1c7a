import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { type ErrorName, StratalogError } from '@stratalog/proto'
import { TOPIC, TransactionWorld, type WorldOptions } from '../test/transaction-world.ts'
import type { SeriesInput, TransactionSeries } from './transaction-series.ts'

const LANE = {}

/** A series over numbers, and what becomes of them. */
class NumberSeries {
  readonly world: TransactionWorld
  /** The numbers of each transaction that is committed. */
  readonly committed: (readonly number[])[] = []
  readonly dropped: number[] = []
  readonly refused: string[] = []
  readonly failures: string[] = []
  readonly inputs: Map<number, SeriesInput<string, string>> = new Map()
  onBegin: () => void = () => {}
  /** No transaction with this input is taken. */
  poison: number | null = null
  #series!: TransactionSeries<string, string, number>

  private constructor(world: TransactionWorld) {
    this.world = world
  }

  static async open(options: WorldOptions = {}): Promise<NumberSeries> {
    const world = new TransactionWorld(options)
    const all = new NumberSeries(world)
    const opening = world.transactions.run(
      (tx) =>
        tx.series<number>({
          offsetsOf: (items) => {
            all.onBegin()
            let isCommitted = false
            const committed = (): void => {
              if (!isCommitted) all.committed.push(items)
              isCommitted = true
            }
            const stage = async (): Promise<void> => {
              if (items.some((item) => item === all.poison)) {
                throw new StratalogError('INVALID_RECORD', undefined, { topic: TOPIC })
              }
            }
            return { groupId: 'g', stage, committed }
          },
          onDropped: (item) => all.dropped.push(item),
          onRefused: (item, { code }) => all.refused.push(`${item} ${code}`),
          onFailed: ({ code }) => all.failures.push(code),
          signal: new AbortController().signal,
        }),
      {},
    )
    all.#series = await world.runUntilSettled(opening)
    return all
  }

  get series(): TransactionSeries<string, string, number> {
    return this.#series
  }

  add(item: number, lane: object = LANE): SeriesInput<string, string> {
    const input = this.#series.add(lane, item)
    this.inputs.set(item, input)
    return input
  }

  /** Its handler sends its number to partition 0, and returns. */
  async handle(item: number, value: string = String(item)): Promise<void> {
    const input = this.inputs.get(item) ?? this.add(item)
    const tx = input.attempt()
    await this.world.runUntilSettled(tx.send({ topic: TOPIC, partition: 0, value }))
    await tx.end()
    input.finish()
  }

  async pass(ms: number): Promise<void> {
    await this.world.runUntilSettled(this.world.pause(ms))
  }
}

describe('a series of transactions', () => {
  it('commits the contiguous prefix of finished inputs', async () => {
    const all = await NumberSeries.open()
    for (const item of [1, 2, 3, 4]) all.add(item)
    for (const item of [1, 3, 4]) await all.handle(item)
    await all.pass(500)
    assert.deepEqual(all.committed, [[1]])
    await all.handle(2)
    await all.pass(500)
    assert.deepEqual(all.committed, [[1], [2, 3, 4]])
    assert.deepEqual(all.world.committed[0], [1, 2, 3, 4])
  })

  it('begins a transaction every 50 ms, or for 500 inputs', async () => {
    const all = await NumberSeries.open()
    const startMs = all.world.time.nowMs()
    for (let item = 0; all.world.time.nowMs() < startMs + 1_000; item++) {
      await all.handle(item)
      await all.pass(5)
    }
    assert.ok(all.committed.length >= 10 && all.committed.length <= 21, `${all.committed.length} transactions`)
    const count = all.committed.flat().length
    for (let item = 10_000; item < 10_500; item++) await all.handle(item)
    await all.pass(45)
    assert.ok(all.committed.flat().length >= count + 500)
  })

  it('does not wait for more inputs when a caller waits for one', async () => {
    const all = await NumberSeries.open()
    const beginningsMs: number[] = []
    all.onBegin = () => beginningsMs.push(all.world.time.nowMs())
    for (const item of [1, 2]) {
      const input = all.add(item)
      input.finish()
      await all.world.runUntilSettled(input.settled())
    }
    assert.ok(beginningsMs[1]! - beginningsMs[0]! < 50, beginningsMs.join())
  })

  it('discards the outputs of an earlier attempt', async () => {
    const all = await NumberSeries.open()
    const input = all.add(1)
    const first = input.attempt()
    await all.world.runUntilSettled(first.sendBatch([{ topic: TOPIC, value: '7' }]))
    await all.handle(1)
    await all.pass(100)
    assert.equal(input.attemptCount, 2)
    assert.deepEqual(all.world.committed.flat(), [1])
    await assert.rejects(first.send({ topic: TOPIC, value: '8' }), { message: /after the handler had ended/ })
  })

  it('drops the inputs after a dropped input in the same lane, and no others', async () => {
    const all = await NumberSeries.open()
    const other = {}
    for (const item of [1, 2, 3, 4]) all.add(item)
    all.add(5, other)
    await all.handle(3)
    all.inputs.get(2)!.drop()
    assert.deepEqual(all.dropped, [2, 3])
    for (const item of [1, 4, 5]) await all.handle(item)
    await all.world.runUntilSettled(all.series.end(1_000))
    assert.deepEqual(all.dropped, [2, 3, 4])
    assert.deepEqual(
      all.committed.flat().toSorted((a, b) => a - b),
      [1, 5],
    )
  })

  it('isolates the input whose records the cluster rejects, and continues once it is settled', async () => {
    const all = await NumberSeries.open()
    all.poison = 5
    for (let item = 0; item < 20; item++) all.add(item)
    for (let item = 19; item >= 0; item--) await all.handle(item)
    await all.pass(2_000)
    assert.deepEqual(all.refused, ['5 INVALID_RECORD'])
    assert.deepEqual(all.committed.flat(), [0, 1, 2, 3, 4])
    all.poison = null
    all.inputs.get(5)!.attempt()
    all.inputs.get(5)!.finish()
    await all.pass(2_000)
    assert.equal(all.committed.flat().length, 20)
    await all.world.runUntilIdle()
    assert.deepEqual(
      all.world.committed[0],
      Array.from({ length: 20 }, (_, item) => item).filter((item) => item !== 5),
    )
  })

  it('queries the outcome of a transaction until it is known, and commits nothing twice', async () => {
    let isDown = true
    const all = await NumberSeries.open({
      deliveryTimeoutMs: 3_000,
      calls: (model) => ({
        end: async (due) => {
          const responses = await model.end(due)
          if (isDown) throw new StratalogError('NETWORK_EXCEPTION')
          return responses
        },
      }),
    })
    await all.handle(1)
    await all.pass(20_000)
    assert.deepEqual(all.committed, [])
    isDown = false
    await all.handle(2)
    await all.world.runUntilSettled(all.series.end(1_000))
    assert.deepEqual(all.committed, [[1], [2]])
    await all.world.runUntilIdle()
    assert.deepEqual(all.world.committed[0], [1, 2])
  })

  it('retries a transaction that the cluster has aborted', async () => {
    const codes: ErrorName[] = ['PRODUCER_FENCED', 'TRANSACTION_ABORTED']
    const all = await NumberSeries.open({
      calls: (model) => ({
        end: async (due) => {
          const code = codes.shift()
          if (code === undefined) return model.end(due)
          await model.end(due.map((ending) => ({ ...ending, commit: false })))
          return due.map(() => ({ error: new StratalogError(code), next: null }))
        },
      }),
    })
    await all.handle(1)
    await all.pass(2_000)
    assert.deepEqual(all.committed, [[1]])
    await all.world.runUntilIdle()
    assert.deepEqual(all.world.committed[0], [1])
  })

  it('fails with CLIENT_CLOSED when its producer is closed', async () => {
    const all = await NumberSeries.open()
    all.world.transactions.close()
    await all.handle(1)
    await all.world.runUntilSettled(all.series.end(1_000))
    assert.deepEqual([all.failures, all.dropped, all.committed], [['CLIENT_CLOSED'], [1], []])
  })

  it('gives up after its timeout when nothing can be committed', async () => {
    const all = await NumberSeries.open({
      calls: () => ({
        init: async () => {
          throw new StratalogError('NETWORK_EXCEPTION')
        },
      }),
    })
    await all.handle(1)
    const startMs = all.world.time.nowMs()
    await all.world.runUntilSettled(all.series.end(1_000))
    assert.ok(all.world.time.nowMs() - startMs < 1_500)
    assert.deepEqual([all.dropped, all.committed, all.failures], [[1], [], []])
  })
})

describe('the memory of a series', () => {
  const LARGE = '1'.padStart(1_000, '0')

  it('is limited for each input, and never blocks a handler that others depend on', async () => {
    const all = await NumberSeries.open()
    const input = all.add(1)
    const tx = input.attempt()
    const sending = Array.from({ length: 40_000 }, () => tx.send({ topic: TOPIC, value: LARGE }))
    await assert.rejects(all.world.runUntilSettled(Promise.all(sending)), {
      code: 'RECORD_TOO_LARGE',
      message: /bufferMemory/,
    })
    await assert.rejects(async () => await tx.end(), { code: 'RECORD_TOO_LARGE' })
    // Nothing that could be committed makes room: other handlers must not wait for it.
    assert.equal(all.series.isFull, false)
    input.attempt()
    input.finish()
    await all.pass(100)
    assert.deepEqual(all.committed, [[1]])
  })
})
