/**
 * Transactions of simulated members, and a transaction coordinator that never fails.
 *
 * A member stages offsets (sends them to its group as part of a transaction), and then commits, aborts or disappears.
 * End markers are retried until the group confirms them. All messages may be delayed, duplicated or lost. A group
 * queries the outcome of a transaction that is old or whose member is gone. If there is none yet, it is aborted.
 *
 * Checked invariants:
 * - A staged offset is visible if and only if its transaction is committed. To check this, each offset has the
 *   transaction's name as its metadata.
 * - A member that starts reading a partition never gets an offset below one that a transaction has committed.
 */
import assert from 'node:assert/strict'
import type { StratalogError } from '@stratalog/proto'
import type { Random, Timeline } from 'raft-ts/testing'
import type { Outcome, TransactionId } from '../../transactions/transaction-types.ts'
import type { GroupRecord } from '../group-records.ts'
import type { CommittedOffset, OffsetCommit } from '../group-types.ts'
import type { SimCoordinator } from './sim-coordinator.ts'

type ResponseCallback<Response> = (response: Response | StratalogError) => void

/** Sends offsets to a group, to be committed with the transaction. */
export type StageOffsets = (
  transaction: TransactionId,
  commits: readonly OffsetCommit[],
  onResponse: ResponseCallback<readonly CommittedOffset[]>,
) => void

export interface TransactionalMember {
  readonly groupId: string
  readonly isDead: boolean
}

export interface TransactionalWorld {
  /** Starts a transaction in which the member tries to commit these offsets. */
  transact(member: TransactionalMember, commits: readonly OffsetCommit[], stage: StageOffsets): void
}

export interface SimTransactionsOptions {
  readonly timeline: Timeline
  readonly random: Random
  readonly coordinator: SimCoordinator
  /** Sends a request and its response over the network. */
  readonly send: <Response>(
    onResponse: (response: Response) => void,
    deliver: (reply: (response: Response) => void) => void,
  ) => void
  /** The committed offset for a `group/topicId/partition` key; undefined = none, or the topic was deleted. */
  readonly committedOffset: (key: string) => number | undefined
  readonly hasTopic: (topicId: string) => boolean
}

interface Transaction extends TransactionId {
  readonly groupId: string
  outcome: Outcome | null
  /** Whether the group may not know the outcome yet. */
  isEndMarkerPending: boolean
  /** The offsets that the group has confirmed. */
  staged: readonly CommittedOffset[]
}

/** After this time a group queries the outcome of a transaction. */
const QUERY_AFTER_MS = 5000
const RETRY_INTERVAL_MS = 300

export class SimTransactions implements TransactionalWorld {
  readonly #options: SimTransactionsOptions
  readonly #transactions = new Map<string, Transaction>()
  /** For each producer without an open transaction, the id of its next transaction. */
  readonly #idleProducers: TransactionId[] = []
  /** The highest offset that any transaction has committed, by group and partition. */
  readonly #committedFloors = new Map<string, number>()
  #producerCount = 0

  constructor(options: SimTransactionsOptions) {
    this.#options = options
  }

  transact(member: TransactionalMember, commits: readonly OffsetCommit[], stage: StageOffsets): void {
    const { timeline, random } = this.#options
    const { groupId } = member
    const id = this.#idleProducers.pop() ?? { producerId: ++this.#producerCount, producerEpoch: 0 }
    const transaction: Transaction = { ...id, groupId, outcome: null, isEndMarkerPending: true, staged: [] }
    this.#transactions.set(nameOf(id), transaction)
    let hasResponse = false
    const taggedCommits = commits.map((each) => ({ ...each, metadata: nameOf(id) }))
    stage(id, taggedCommits, (response) => {
      if (hasResponse || transaction.outcome !== null) return
      hasResponse = true
      const staged = Array.isArray(response) ? (response as readonly CommittedOffset[]) : []
      const isFullyStaged = staged.length > 0 && staged.every(({ error }) => error === null)
      if (isFullyStaged) transaction.staged = staged
      const decisionDelayMs = random.chance(0.1) ? random.below(8000) : random.below(50)
      timeline.after(decisionDelayMs, () => {
        // A process may leave its group before it ends the transaction, or die.
        if (member.isDead && random.chance(0.5)) return
        this.#decide(transaction, isFullyStaged && random.chance(0.8) ? 'commit' : 'abort')
      })
    })
  }

  /** Queries transactions that their producers have not ended, as a group does. */
  queryOpenTransactions(): void {
    const { coordinator, random } = this.#options
    for (const each of coordinator.shard.offsets.staged(coordinator.nowMs)) {
      if ((!each.isAbandoned && each.ageMs < QUERY_AFTER_MS) || random.chance(0.5)) continue
      const transaction = this.#transactions.get(nameOf(each))!
      if (transaction.outcome === null) this.#decide(transaction, 'abort')
      // A duplicate staging request arrived after the transaction ended.
      else if (!transaction.isEndMarkerPending)
        this.#sendEndMarker({ ...transaction, outcome: 'abort' }, () => undefined)
    }
  }

  /** To be called with each record of a group when it is committed. */
  onCommitted(record: GroupRecord): void {
    if (record.type !== 'offset') return
    if (record.value === null) {
      const key = keyOf(record.groupId, record)
      this.#committedFloors.delete(key)
      for (const transaction of this.#transactions.values()) {
        if (transaction.isEndMarkerPending)
          transaction.staged = transaction.staged.filter((each) => keyOf(transaction.groupId, each) !== key)
      }
      return
    }
    const { metadata } = record.value
    if (metadata === '') return
    const outcome = this.#transactions.get(metadata)!.outcome
    assert.equal(outcome, 'commit', `an offset of transaction ${metadata} is visible, and its outcome is ${outcome}`)
  }

  /** Call it when an offset fetch is sent. Returns a function that checks the response against the commits so far. */
  startOffsetChecker(groupId: string): (offsets: readonly CommittedOffset[]) => void {
    const before = new Map(this.#committedFloors)
    return (offsets) => {
      for (const each of offsets) {
        const key = keyOf(groupId, each)
        const floor = Math.min(before.get(key) ?? 0, this.#committedFloors.get(key) ?? 0)
        if (each.error !== null || !this.#options.hasTopic(each.topicId)) continue
        assert.ok(
          Math.max(each.offset, 0) >= floor,
          `${key} starts at offset ${each.offset}, but a transaction has committed ${floor}`,
        )
      }
    }
  }

  /** Checks that nothing stays staged for long once faults have stopped. */
  checkHealed(): void {
    const { coordinator } = this.#options
    for (const { ageMs, ...transaction } of coordinator.shard.offsets.staged(coordinator.nowMs)) {
      assert.ok(
        ageMs < QUERY_AFTER_MS + 2000,
        `${nameOf(transaction)} is open in ${transaction.groupId} after ${ageMs} ms`,
      )
    }
  }

  /** Decides the outcome, but only once the producer's previous transaction has ended in the group. */
  #decide(transaction: Transaction, outcome: Outcome): void {
    if (transaction.outcome !== null) return
    const { groupId, producerId, producerEpoch, staged } = transaction
    const last = this.#transactions.get(nameOf({ producerId, producerEpoch: producerEpoch - 1 }))
    if (last?.isEndMarkerPending) {
      this.#options.timeline.after(20, () => this.#decide(transaction, outcome))
      return
    }
    transaction.outcome = outcome
    if (outcome === 'commit') {
      for (const each of staged) {
        const key = keyOf(groupId, each)
        this.#committedFloors.set(key, Math.max(each.offset, this.#committedFloors.get(key) ?? 0))
      }
    }
    this.#idleProducers.push({ producerId, producerEpoch: producerEpoch + 1 })
    this.#deliverEndMarker(transaction)
  }

  /** Sends the end marker repeatedly until the group confirms it. */
  #deliverEndMarker(transaction: Transaction): void {
    if (!transaction.isEndMarkerPending) return
    this.#sendEndMarker(transaction, () => {
      if (!transaction.isEndMarkerPending) return
      transaction.isEndMarkerPending = false
      if (transaction.outcome === 'commit') this.#checkVisible(transaction)
    })
    this.#options.timeline.after(RETRY_INTERVAL_MS, () => this.#deliverEndMarker(transaction))
  }

  #sendEndMarker({ groupId, producerId, producerEpoch, outcome }: Transaction, onConfirmed: () => void): void {
    const { coordinator, send } = this.#options
    send(onConfirmed, (reply: (response: unknown) => void) =>
      coordinator.handle(
        (shard) => shard.offsets.endStaged(groupId, producerId, producerEpoch + 1, outcome!, coordinator.nowMs),
        reply,
      ),
    )
  }

  #checkVisible({ groupId, staged, ...id }: Transaction): void {
    for (const each of staged) {
      if (!this.#options.hasTopic(each.topicId)) continue
      const key = keyOf(groupId, each)
      const offset = this.#options.committedOffset(key) ?? -1
      assert.ok(offset >= each.offset, `${nameOf(id)} committed ${each.offset} for ${key}, where ${offset} is visible`)
    }
  }
}

function nameOf({ producerId, producerEpoch }: TransactionId): string {
  return `${producerId}/${producerEpoch}`
}

function keyOf(groupId: string, { topicId, partition }: Pick<CommittedOffset, 'topicId' | 'partition'>): string {
  return `${groupId}/${topicId}/${partition}`
}
