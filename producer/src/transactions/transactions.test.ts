import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { type ErrorName, StratalogError } from '@stratalog/proto'
import { PARTITION_COUNT, TOPIC, TransactionWorld, type WorldOptions } from '../test/transaction-world.ts'
import type { EndRequest } from './coordinator-calls.ts'
import type { OffsetSource } from './offset-source.ts'
import type { Transaction } from './transaction.ts'
import { TransactionOutcomeError } from './transaction-errors.ts'

type Work = (tx: Transaction<string, string>) => unknown

/** A world that notes the calls to coordinators. */
function watched(options: WorldOptions = {}): {
  readonly world: TransactionWorld
  readonly endings: (readonly EndRequest[])[]
  readonly inits: number[]
} {
  const endings: (readonly EndRequest[])[] = []
  const inits: number[] = []
  const world = new TransactionWorld({
    ...options,
    calls: (model) => ({
      init: (count, timeoutMs) => {
        inits.push(count)
        return model.init(count, timeoutMs)
      },
      end: (due) => {
        endings.push(due)
        return model.end(due)
      },
      ...options.calls?.(model),
    }),
  })
  return { world, endings, inits }
}

/** Sends one value to each partition. */
const everywhere =
  (value: number): Work =>
  async (tx) => {
    for (let partition = 0; partition < PARTITION_COUNT; partition++) {
      await tx.send({ topic: TOPIC, partition, value: String(value) })
    }
  }

function offsetsOf(groupId: string, log: string[], error: ErrorName | null = null): OffsetSource<string> {
  return {
    transactionOffsets: (items = 'all') => ({
      groupId,
      stage: async ({ producerEpoch }) => {
        log.push(`staged ${items} with epoch ${producerEpoch}`)
        if (error !== null) throw new StratalogError(error)
      },
      committed: () => log.push('committed'),
    }),
  }
}

describe('a transaction', () => {
  it('over several partitions is committed in all of them, and returns the result of its callback', async () => {
    const { world, endings } = watched()
    const result = await world.runUntilSettled(
      world.transactions.run(async (tx) => {
        await everywhere(7)(tx)
        assert.deepEqual(
          world.cluster.partitions.map(({ log }) => log.length),
          [0, 0, 0],
        )
        return 'done'
      }, {}),
    )
    assert.equal(result, 'done')
    const [ending] = endings.flat()
    assert.deepEqual([ending?.commit, ending?.partitions.length, ending?.groupIds], [true, 3, []])
    await world.runUntilIdle()
    assert.deepEqual(world.committed, [[7], [7], [7]])
    assert.equal(world.memory.heldBytes, 0)
  })

  it('of one batch needs no coordinator', async () => {
    const { world, endings, inits } = watched()
    for (const value of ['1', '2', '3']) {
      const run = world.transactions.run(async (tx) => await tx.send({ topic: TOPIC, key: 'k', value }), {})
      await world.runUntilSettled(run)
    }
    assert.deepEqual(world.committed.flat(), [1, 2, 3])
    assert.deepEqual([endings.length, inits.length], [0, 0])
  })

  it('that does nothing makes no call', async () => {
    const { world, endings, inits } = watched()
    assert.equal(await world.runUntilSettled(world.transactions.run(() => 5, {})), 5)
    assert.deepEqual([endings.length, inits.length], [0, 0])
  })

  it('whose batch is too large for its partition is split and committed atomically', async () => {
    const { world, endings } = watched({ recordsPerBatchMax: 2 })
    const run = world.transactions.run(async (tx) => {
      for (const value of ['1', '2', '3', '4', '5']) await tx.send({ topic: TOPIC, partition: 0, value })
    }, {})
    await world.runUntilSettled(run)
    await world.runUntilIdle()
    assert.deepEqual(world.committed, [[1, 2, 3, 4, 5], [], []])
    assert.equal(endings.length, 1)
  })

  it('whose callback throws writes nothing', async () => {
    const { world, endings } = watched()
    const failure = new Error('on purpose')
    const run = world.transactions.run(async (tx) => {
      await everywhere(1)(tx)
      throw failure
    }, {})
    await assert.rejects(world.runUntilSettled(run), failure)
    await world.runUntilIdle()
    assert.deepEqual([...world.cluster.partitions.map(({ log }) => log.length), endings.length], [0, 0, 0, 0])
    assert.equal(world.memory.heldBytes, 0)
  })

  it('that is streamed before its callback throws is aborted', async () => {
    const { world, endings } = watched({ memoryBytes: 3_000 })
    const run = world.transactions.run(async (tx) => {
      for (let value = 0; value < 60; value++) await tx.send({ topic: TOPIC, value: String(value).padStart(99, '0') })
      throw new Error('on purpose')
    }, {})
    await assert.rejects(world.runUntilSettled(run), /on purpose/)
    await world.runUntilSettled(world.transactions.waitUntilIdle())
    await world.runUntilIdle()
    assert.ok(world.cluster.partitions.some(({ abortedOffsets }) => abortedOffsets.size > 0))
    assert.deepEqual(world.committed, [[], [], []])
    assert.deepEqual(
      endings.flat().map(({ commit }) => commit),
      [false],
    )
    assert.equal(world.memory.usedBytes, 0)
  })

  it('that the cluster aborts is resent under the next epoch, without rerunning its callback', async () => {
    let isFirst = true
    const { world } = watched({
      calls: (model) => ({
        end: async (due) => {
          if (!isFirst) return model.end(due)
          isFirst = false
          await model.end(due.map((ending) => ({ ...ending, commit: false })))
          const { identity } = due[0]!
          const next = { ...identity, producerEpoch: identity.producerEpoch + 1 }
          return [{ error: new StratalogError('TRANSACTION_ABORTED'), next }]
        },
      }),
    })
    let runCount = 0
    const log: string[] = []
    const run = world.transactions.run(async (tx) => {
      runCount++
      await tx.commitOffsets(offsetsOf('g', log))
      await everywhere(1)(tx)
    }, {})
    await world.runUntilSettled(run)
    await world.runUntilIdle()
    assert.equal(runCount, 1)
    assert.deepEqual(world.committed, [[1], [1], [1]])
    assert.deepEqual(log, ['staged all with epoch 0', 'staged all with epoch 1', 'committed'])
  })

  it('is fenced by a newer writer', async () => {
    const { world } = watched({
      calls: () => ({ end: async () => [{ error: new StratalogError('PRODUCER_FENCED'), next: null }] }),
    })
    await assert.rejects(world.runUntilSettled(world.transactions.run(everywhere(1), {})), {
      code: 'TRANSACTION_FENCED',
    })
  })

  it('of unknown outcome is still atomic, and the error can query the outcome', async () => {
    let isDown = true
    const { world } = watched({
      deliveryTimeoutMs: 3_000,
      calls: (model) => ({
        end: async (due) => {
          if (!isDown) return model.end(due)
          await world.pause(500)
          throw new StratalogError('NETWORK_EXCEPTION')
        },
      }),
    })
    const error = await world.runUntilSettled(
      world.transactions.run(everywhere(1), {}).catch((thrown: unknown) => thrown),
    )
    assert.ok(error instanceof TransactionOutcomeError)
    assert.equal(error.code, 'TRANSACTION_OUTCOME_UNKNOWN')
    await assert.rejects(world.runUntilSettled(error.outcome()), { code: 'TRANSACTION_OUTCOME_UNKNOWN' })
    isDown = false
    assert.equal(await world.runUntilSettled(error.outcome()), 'committed')
    await world.runUntilIdle()
    assert.deepEqual(world.committed, [[1], [1], [1]])
  })

  it('is cancelled by its signal', async () => {
    const { world } = watched()
    const controller = new AbortController()
    const run = world.transactions.run(
      async (tx) => {
        await everywhere(1)(tx)
        controller.abort()
        await world.pause(10)
        // It is not awaited, and must not crash the process.
        void tx.send({ topic: TOPIC, value: '2' })
      },
      { signal: controller.signal },
    )
    await assert.rejects(world.runUntilSettled(run), { code: 'CANCELLED' })
    await world.runUntilIdle()
    assert.deepEqual(world.committed, [[], [], []])
    assert.equal(world.memory.heldBytes, 0)
  })
})

describe('concurrent transactions', () => {
  it('have separate producer identities, and share coordinator calls', async () => {
    const { world, endings, inits } = watched()
    const runs = Array.from({ length: 50 }, (_, value) => world.transactions.run(everywhere(value), {}))
    await world.runUntilSettled(Promise.all(runs))
    await world.runUntilIdle()
    const all = Array.from({ length: 50 }, (_, value) => value)
    for (const committed of world.committed)
      assert.deepEqual(
        committed.toSorted((a, b) => a - b),
        all,
      )
    assert.ok(inits.length < 50)
    assert.ok(endings.length < 50, `${endings.length} calls`)
  })

  it('reuse identities', async () => {
    const { world, inits } = watched()
    for (let value = 0; value < 10; value++) await world.runUntilSettled(world.transactions.run(everywhere(value), {}))
    assert.deepEqual(inits, [2])
  })
})

describe('offsets in a transaction', () => {
  it('are committed with it', async () => {
    const { world, endings } = watched()
    const log: string[] = []
    await world.runUntilSettled(world.transactions.run((tx) => tx.commitOffsets(offsetsOf('g', log), 'one'), {}))
    assert.deepEqual(log, ['staged one with epoch 0', 'committed'])
    assert.deepEqual(endings.flat()[0]?.groupIds, ['g'])
  })

  it('fence it when the group rejects them', async () => {
    const { world, endings } = watched()
    const log: string[] = []
    const run = world.transactions.run(async (tx) => {
      await tx.commitOffsets(offsetsOf('g', log, 'PARTITION_NOT_OWNED'))
      await everywhere(1)(tx)
    }, {})
    await assert.rejects(world.runUntilSettled(run), { code: 'TRANSACTION_FENCED' })
    await world.runUntilSettled(world.transactions.waitUntilIdle())
    assert.deepEqual(log, ['staged all with epoch 0'])
    assert.deepEqual(
      endings.flat().map(({ commit }) => commit),
      [false],
    )
  })
})

describe('misuse', () => {
  it('is rejected immediately, with a specific error', async () => {
    const { world } = watched()
    const { transactions } = world
    const cases: [Work | undefined, object, RegExp][] = [
      [undefined, {}, /takes a function first/],
      [() => {}, { timeout: 5 }, /transaction has no option timeout: did you mean timeoutMs/],
      [() => {}, { timeoutMs: 86_400_001 }, /timeoutMs is 86400001/],
      [(tx) => tx.send({ topic: TOPIC, value: undefined as never }), {}, /has no value/],
      [(tx) => tx.send({ topic: TOPIC, value: '1', partition: 9 }), {}, /there is no partition 9/],
      [(tx) => tx.sendBatch({ topic: TOPIC, value: '1' } as never), {}, /takes a list/],
      [(tx) => tx.commitOffsets({} as never), {}, /takes a subscription of consumer.subscribe/],
    ]
    for (const [work, options, message] of cases) {
      await assert.rejects(world.runUntilSettled(transactions.run(work as Work, options)), { message })
    }
  })

  it('by sending after the callback has returned rejects the send', async () => {
    const { world } = watched()
    let late: Transaction<string, string> | undefined
    await world.runUntilSettled(
      world.transactions.run((tx) => {
        late = tx
      }, {}),
    )
    await assert.rejects(late!.send({ topic: TOPIC, value: '1' }), {
      message: /send was called after the transaction's callback/,
    })
  })

  it('in a send that is not awaited, or whose error is caught, fails the transaction', async () => {
    const { world } = watched()
    const run = world.transactions.run(async (tx) => {
      void tx.send({ topic: TOPIC, value: '1', partition: 9 })
      await tx.send({ topic: TOPIC, value: '2' }).catch(() => {})
    }, {})
    await assert.rejects(world.runUntilSettled(run), { code: 'UNKNOWN_TOPIC_OR_PARTITION' })
    await world.runUntilIdle()
    assert.deepEqual(world.committed, [[], [], []])
  })

  it('of a closed producer fails, as do its running transactions', async () => {
    const { world } = watched()
    const run = world.transactions.run(async (tx) => {
      await everywhere(1)(tx)
      await new Promise(() => {})
    }, {})
    run.catch(() => {})
    await world.runUntilSettled(world.pause(10))
    world.transactions.close()
    await assert.rejects(run, { code: 'CLIENT_CLOSED' })
    assert.equal(world.memory.heldBytes, 0)
  })
})
