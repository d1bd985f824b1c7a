import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeBatchSync, iterateBatches } from '@stratalog/proto/records'
import { fixedSeeds } from '@stratalog/test-support'
import { clientBatch } from '../testing/client-batches.ts'
import { ReplicaSet } from '../testing/replica-set.ts'
import type { Partition } from './partition.ts'
import type { Isolation } from './partition-types.ts'

/** Values that a reader gets from a replica, from the first one on. */
async function valuesAt(partition: Partition, isolation: Isolation = 'committed'): Promise<string[]> {
  const values: string[] = []
  let offset = partition.bounds().logStartOffset
  for (;;) {
    const { bytes, nextOffset } = await partition.readCommitted(offset, 300, { isolation })
    if (bytes === null) return values
    for (const { position } of iterateBatches(bytes)) {
      for (const { value } of decodeBatchSync(bytes, position)) values.push(value!.toString())
    }
    offset = nextOffset
  }
}

async function write(set: ReplicaSet, label: string, producerId: number, producerEpoch = 0, baseSequence = 0) {
  const outcome = await set.produce(
    clientBatch(label, { producerId, producerEpoch, baseSequence, transactional: true }),
  )
  return outcome.kind === 'ok' ? 'ok' : outcome.error.code
}

async function end(set: ReplicaSet, producerId: number, isCommit: boolean, producerEpoch = 0): Promise<void> {
  const ending = { producerId, producerEpoch, nextEpoch: producerEpoch + 1, isCommit, coordinatorEpoch: 1 }
  let isDone = false
  const ended = set.at(set.leaderId!).transactions.end(ending)
  ended.then(
    () => (isDone = true),
    () => (isDone = true),
  )
  await set.until(() => isDone, 'the end of a transaction')
  await ended
}

test('records of a transaction become visible on commit, and never after an abort', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3] })
  await set.awaitLeader()
  await set.produce(clientBatch('plain'))
  await write(set, 'a', 7)
  await write(set, 'b', 8)
  await set.produce(clientBatch('behind'))
  const leader = set.at(set.leaderId!)
  assert.deepEqual(await valuesAt(leader), ['plain-0'])
  assert.deepEqual(await valuesAt(leader, 'uncommitted'), ['plain-0', 'a-0', 'b-0', 'behind-0'])
  await end(set, 8, false)
  assert.deepEqual(await valuesAt(leader), ['plain-0'])
  await end(set, 7, true)
  await set.runUntilCaughtUp()
  for (const partition of set.partitions) {
    assert.deepEqual(await valuesAt(partition), ['plain-0', 'a-0', 'behind-0'])
    const { visibleEnd, readableEnd, highWatermark } = partition.committedBounds()
    assert.deepEqual([readableEnd, visibleEnd], [highWatermark, highWatermark - 1], 'the last batch is a marker')
  }
  await set.close()
})

test('a duplicate or late marker ends only its own transaction, and later writes to it are rejected', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1] })
  await write(set, 'a', 7)
  await end(set, 7, true)
  const { logEndOffset } = set.at(1).bounds()
  await end(set, 7, true)
  assert.equal(set.at(1).bounds().logEndOffset, logEndOffset)
  assert.equal(await write(set, 'late', 7, 0, 1), 'INVALID_PRODUCER_EPOCH')
  assert.equal(await write(set, 'b', 7, 1), 'ok')
  await end(set, 7, true)
  assert.deepEqual(await valuesAt(set.at(1)), ['a-0'])
  await end(set, 7, false, 1)
  assert.deepEqual(await valuesAt(set.at(1)), ['a-0'])
  await set.close()
})

test('an abort covers the whole transaction, also if the leader has never had its first batch', async (t) => {
  const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], config: { segmentBytesMax: 1 } })
  t.after(() => set.close())
  await set.awaitLeader([1])
  set.isolate(3)
  for (let sequence = 0; sequence < 8; sequence++) await write(set, 'a', 7, 0, sequence)
  const deletion = set.at(1).deleteRecords(2)
  await set.run(5_000)
  await deletion
  set.heal()
  await set.runUntilCaughtUp()
  set.at(1).transferLeadership(3)
  const leader = await set.awaitLeader([3])
  await end(set, 7, false)
  const { aborted } = await leader.records.read(2, 1e6, { isolation: 'committed' })
  assert.deepEqual(
    aborted.map(({ firstOffset }) => firstOffset),
    [0],
  )
})

test('a marker fences a producer whose batch has not arrived yet', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1] })
  await end(set, 7, false)
  assert.equal(await write(set, 'late', 7), 'INVALID_PRODUCER_EPOCH')
  await set.close()
})

test('a producer has one transaction at a time in a partition, and writes nothing outside it', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1] })
  await write(set, 'a', 7)
  assert.equal(await write(set, 'b', 7, 1), 'CONCURRENT_TRANSACTIONS')
  const plain = await set.produce(clientBatch('plain', { producerId: 7, baseSequence: 1 }))
  assert.equal(plain.kind === 'error' && plain.error.code, 'INVALID_TXN_STATE')
  // Committing the next transaction does not commit the records that this one left open.
  await end(set, 7, true, 1)
  assert.deepEqual(await valuesAt(set.at(1)), [])
  await set.close()
})

test('a partition limits the number of open transactions, but not the records in them', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1] })
  for (let producerId = 0; producerId < 1000; producerId++) await write(set, 'a', producerId)
  assert.equal(await write(set, 'a', 1000), 'OVERLOADED')
  assert.equal(await write(set, 'b', 999, 0, 1), 'ok')
  await end(set, 5, false)
  assert.equal(await write(set, 'a', 1000), 'ok')
  await set.close()
})

test('a transaction is rejected if its epoch is too high for a marker to follow', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1] })
  assert.equal(await write(set, 'a', 7, 32_767), 'INVALID_PRODUCER_EPOCH')
  assert.equal(await write(set, 'a', 7, 32_766), 'ok')
  await end(set, 7, true, 32_766)
  assert.deepEqual(await valuesAt(set.at(1)), ['a-0'])
  await set.close()
})

test('Kafka clients receive aborted records with their markers, and the list of aborted transactions', async () => {
  const set = await ReplicaSet.start({ brokerIds: [1] })
  await write(set, 'a', 7)
  await write(set, 'b', 8)
  await end(set, 8, false)
  await end(set, 7, true)
  const { records } = set.at(1)
  const { start, end: recordsEnd, stableEnd } = records.range()
  assert.deepEqual([start, recordsEnd, stableEnd], [0, 3, 3])
  const { chunks, aborted, nextOffset } = await records.read(0, 10_000, { isolation: 'committed' })
  const headers = [...iterateBatches(Buffer.concat(chunks))].map(({ header }) => header)
  assert.deepEqual(
    headers.map(({ baseOffset, control }) => [baseOffset, control]),
    [
      [0, false],
      [1, false],
      [2, true],
    ],
  )
  assert.deepEqual(aborted, [{ producerId: 8, firstOffset: 1, lastOffset: 2 }])
  assert.equal(nextOffset, 4)
  await write(set, 'c', 9)
  assert.deepEqual([records.range().end, records.range().stableEnd], [5, 3])
  await set.close()
})

interface Transaction {
  readonly producerId: number
  readonly epoch: number
  readonly labels: string[]
  isCommit: boolean | null
}

/** Producers whose transactions end at random while brokers fail, and readers at every replica. */
class Run {
  readonly #set: ReplicaSet
  readonly #open = new Map<number, Transaction>()
  readonly #epochs = new Map<number, number>()
  /** Acknowledged batches, in offset order. */
  readonly #written: { readonly offset: number; readonly value: string; readonly transaction: Transaction }[] = []
  /** The last end offset that each open replica reported. */
  readonly #ends = new WeakMap<Partition, number>()
  #count = 0

  constructor(set: ReplicaSet) {
    this.#set = set
  }

  async step(): Promise<void> {
    const { random } = this.#set
    const producerId = 1 + Math.floor(random() * 4)
    const open = this.#open.get(producerId)
    const dice = random()
    if (dice < 0.08) await this.#fail()
    else if (open === undefined || dice < 0.6) await this.#write(open ?? this.#begin(producerId))
    else await this.#end(open)
    this.#checkEnds()
    if (random() < 0.3) await this.check()
  }

  async endAll(): Promise<void> {
    for (const open of [...this.#open.values()]) await this.#end(open)
  }

  /** Checks that each replica returns a prefix of the decided records, and nothing else. */
  async check(): Promise<void> {
    for (const partition of this.#set.partitions) {
      if (partition.anyReplicaState().kind !== 'serving') continue
      const seen = await valuesAt(partition)
      const { readableEnd } = partition.committedBounds()
      const decided = this.#written.filter(({ offset }) => offset < readableEnd)
      assert.ok(
        decided.every(({ transaction }) => transaction.isCommit !== null),
        'records of an undecided transaction are readable',
      )
      const committed = decided.filter(({ transaction }) => transaction.isCommit).map(({ value }) => value)
      assert.deepEqual(seen, committed)
    }
  }

  /** Checks that readable records stay readable. */
  #checkEnds(): void {
    for (const partition of this.#set.partitions) {
      const { readableEnd } = partition.committedBounds()
      const before = this.#ends.get(partition) ?? 0
      assert.ok(readableEnd >= before, `the last stable offset went back from ${before} to ${readableEnd}`)
      this.#ends.set(partition, readableEnd)
    }
  }

  #begin(producerId: number): Transaction {
    const epoch = this.#epochs.get(producerId) ?? 0
    const transaction = { producerId, epoch, labels: [], isCommit: null }
    this.#open.set(producerId, transaction)
    return transaction
  }

  async #write(transaction: Transaction): Promise<void> {
    const { producerId, epoch, labels } = transaction
    const label = `v${this.#count++}`
    const options = {
      producerId,
      producerEpoch: epoch,
      baseSequence: labels.length,
      transactional: true,
      valueBytes: 40,
    }
    labels.push(label)
    for (;;) {
      await this.#set.awaitLeader()
      const outcome = await this.#set.produce(clientBatch(label, options))
      if (outcome.kind === 'ok') {
        this.#written.push({ offset: outcome.baseOffset, value: `${label}-0`.padEnd(40), transaction })
        this.#written.sort((left, right) => left.offset - right.offset)
        return
      }
      assert.ok(outcome.error.retriable, `${label}: ${outcome.error.code} ${outcome.error.message}`)
    }
  }

  async #end(transaction: Transaction): Promise<void> {
    const { producerId, epoch } = transaction
    transaction.isCommit = this.#set.random() < 0.5
    if (this.#set.random() < 0.3) await this.#endAtDeposedLeader(transaction)
    for (;;) {
      await this.#set.awaitLeader()
      try {
        await end(this.#set, producerId, transaction.isCommit, epoch)
        break
      } catch {
        // The coordinator sends it again.
      }
    }
    this.#open.delete(producerId)
    this.#epochs.set(producerId, epoch + 1)
  }

  /** Its marker is truncated again. */
  async #endAtDeposedLeader({ producerId, epoch, isCommit }: Transaction): Promise<void> {
    const set = this.#set
    await set.awaitLeader()
    const deposed = set.leaderId!
    set.isolate(deposed)
    const others = [1, 2, 3].filter((brokerId) => brokerId !== deposed)
    const ending = { producerId, producerEpoch: epoch, nextEpoch: epoch + 1, isCommit: isCommit!, coordinatorEpoch: 1 }
    set
      .at(deposed)
      .transactions.end(ending)
      .catch(() => undefined)
    await set.run(100)
    this.#checkEnds()
    await set.awaitLeader(others)
    set.heal()
    await set.runUntilCaughtUp()
    this.#checkEnds()
    for (const { transactions } of set.partitions) {
      assert.ok(
        [...transactions.open].some((open) => open.producerId === producerId),
        'the transaction is open again',
      )
    }
  }

  async #fail(): Promise<void> {
    const set = this.#set
    const brokerId = 1 + Math.floor(set.random() * 3)
    const kind = set.random()
    if (kind < 0.3) {
      await set.stop(brokerId)
    } else {
      set.crash(brokerId, kind < 0.6 ? null : { keep: 'none' })
    }
    if (set.random() < 0.5) await set.run(3_000)
    await set.open(brokerId)
    await set.runUntilCaughtUp()
  }
}

for (const seed of fixedSeeds(6)) {
  test(`a transaction has the same outcome on every replica under faults (seed ${seed})`, async () => {
    const config = { segmentBytesMax: 1_500, indexIntervalBytes: 200 }
    const set = await ReplicaSet.start({ brokerIds: [1, 2, 3], seed, config, tailBytes: seed % 2 === 0 ? 0 : 1e6 })
    await set.awaitLeader()
    const run = new Run(set)
    for (let step = 0; step < 150; step++) await run.step()
    await run.endAll()
    await set.runUntilCaughtUp()
    await run.check()
    for (const partition of set.partitions) {
      const { readableEnd, highWatermark } = partition.committedBounds()
      assert.equal(readableEnd, highWatermark, 'no transaction is still open')
      assert.deepEqual([...partition.transactions.open], [])
    }
    set.assertIdentical()
    await set.close()
  })
}
