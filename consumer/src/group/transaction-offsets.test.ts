import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { type ErrorName, StratalogError } from '@stratalog/proto'
import type { ConsumerRecord } from '../consumer-record.ts'
import { markProcessed, trackDelivery } from '../delivery-tracking.ts'
import { RecordIterator } from '../iterators.ts'
import { batchOf, DeliveryHarness } from '../test/delivery-harness.ts'
import type { CommitOutcome, PartitionCommit } from './group-commits.ts'
import { GroupPartition } from './group-partition.ts'
import type { GroupSession } from './group-session.ts'
import { transactionOffsets } from './transaction-offsets.ts'

const TRANSACTION = { producerId: 4, producerEpoch: 2 }

/** A member with one partition of ten records, and the calls to its coordinator. */
class Member {
  readonly harness = new DeliveryHarness()
  readonly partition = new GroupPartition({ topic: 't', partition: 0, topicId: Buffer.alloc(16) })
  readonly records: RecordIterator<Buffer, Buffer>
  /** Those that are asked for here stay unfinished, as with handlers. */
  readonly handled: RecordIterator<Buffer, Buffer>
  readonly staged: number[] = []
  readonly acknowledged: number[] = []
  error: ErrorName | null = null
  isOwner = true
  readonly session: GroupSession<Buffer, Buffer>

  constructor() {
    const { harness, partition } = this
    const state = harness.add(0)
    harness.feed(state, batchOf(0, 10), 10)
    partition.begin(harness.core, state, { offset: 0, leaderEpoch: -1 })
    const track = (from: typeof state, item: Parameters<typeof trackDelivery<Buffer, Buffer>>[2]) =>
      trackDelivery(partition.tracker!, from, item, null)
    this.records = new RecordIterator({ ...harness.source, observer: { track } }, {})
    const keep = (...delivered: Parameters<typeof track>): null => {
      track(...delivered)
      return null
    }
    this.handled = new RecordIterator({ ...harness.source, observer: { track: keep } }, {})
    this.session = {
      handover: {
        partitions: [partition],
        find: ({ topic }: { topic: string }) => (topic === 't' ? partition : null),
      },
      member: { group: 'g', isOwned: () => this.isOwner },
      commits: {
        stage: async (commits: readonly PartitionCommit[]) =>
          commits.map((commit): CommitOutcome => {
            this.staged.push(commit.offset)
            return { commit, offset: commit.offset, error: this.error === null ? null : new StratalogError(this.error) }
          }),
        recordOutcomes: (outcomes: readonly CommitOutcome[]) => {
          for (const { offset } of outcomes) this.acknowledged.push(offset)
        },
      },
    } as unknown as GroupSession<Buffer, Buffer>
  }

  async next(): Promise<ConsumerRecord> {
    return (await this.records.next()).value!
  }

  /** What the subscription would commit by itself. */
  get finished(): number {
    return this.partition.tracker!.commitPosition(this.partition.state!).offset
  }
}

describe('offsets for a transaction', () => {
  it('cover the processed records, and the current record only if the application names it', async () => {
    const member = new Member()
    assert.equal(transactionOffsets(member.session, null)?.groupId, 'g')
    await member.next()
    const record = await member.next()
    assert.throws(() => transactionOffsets(member.session, null), { code: 'INVALID_REQUEST', message: /processed/ })
    await transactionOffsets(member.session, [])!.stage(TRANSACTION, 1_000)
    await transactionOffsets(member.session, [record])!.stage(TRANSACTION, 1_000)
    markProcessed(member.partition.tracker!, record)
    await transactionOffsets(member.session, null)!.stage(TRANSACTION, 1_000)
    assert.deepEqual(member.staged, [1, 2, 2])
  })

  it('mark a record as processed when the transaction commits, not before', async () => {
    const member = new Member()
    await member.next()
    const record = await member.next()
    const offsets = transactionOffsets(member.session, [record])
    await offsets!.stage(TRANSACTION, 1_000)
    assert.deepEqual([member.staged, member.finished], [[2], 1])
    offsets!.committed()
    offsets!.committed()
    assert.deepEqual([member.acknowledged, member.finished], [[2], 2])
    await member.next()
    assert.equal(member.finished, 2)
  })

  it('end before the first record that is not processed', async () => {
    const member = new Member()
    member.partition.committed = { offset: 0, leaderEpoch: -1 }
    const first = (await member.handled.next()).value!
    const second = (await member.handled.next()).value!
    assert.equal(transactionOffsets(member.session, [second]), null)
    await transactionOffsets(member.session, [second, first])!.stage(TRANSACTION, 1_000)
    assert.deepEqual(member.staged, [2])
  })

  it('may be explicit offsets from the application', async () => {
    const member = new Member()
    const offsets = transactionOffsets(member.session, [{ topic: 't', partition: 0, offset: 7 }])
    await offsets!.stage(TRANSACTION, 1_000)
    assert.deepEqual(member.staged, [7])
    const wrong = { topic: 't', partition: 0, offset: -1 }
    assert.throws(() => transactionOffsets(member.session, [wrong]), { code: 'INVALID_REQUEST' })
  })

  it('are rejected for a partition that another member owns', async () => {
    const member = new Member()
    const elsewhere = { topic: 'u', partition: 0, offset: 7 }
    assert.throws(() => transactionOffsets(member.session, [elsewhere]), { code: 'PARTITION_NOT_OWNED', topic: 'u' })
    const offsets = transactionOffsets(member.session, [await member.next()])
    member.error = 'UNKNOWN_MEMBER_ID'
    await assert.rejects(offsets!.stage(TRANSACTION, 1_000), { code: 'UNKNOWN_MEMBER_ID' })
    member.isOwner = false
    await assert.rejects(offsets!.stage(TRANSACTION, 1_000), { code: 'PARTITION_NOT_OWNED', topic: 't', partition: 0 })
  })
})
