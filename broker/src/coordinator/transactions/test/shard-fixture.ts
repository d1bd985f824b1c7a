/** A transaction coordinator that tests drive step by step. Its log commits immediately, and it can fail over. */
import assert from 'node:assert/strict'
import { type ErrorName, StratalogError } from '@stratalog/proto'
import { decodeTransactionRecord, encodeTransactionRecord } from '../transaction-codec.ts'
import type { TransactionRecord } from '../transaction-records.ts'
import type { Change, EndResponse, OutcomeQuery, Result, TransactionConfig, Verdict } from '../transaction-requests.ts'
import { TransactionShard } from '../transaction-shard.ts'
import type { Marker, Outcome, Participant, TransactionId } from '../transaction-types.ts'

export const CONFIG: TransactionConfig = {
  timeoutDefaultMs: 10_000,
  timeoutMaxMs: 900_000,
  producerExpiryMs: 3_600_000,
  registrationExpiryMs: 7 * 24 * 3_600_000,
  producerCountMax: 1000,
  producerEpochMax: 32_766,
}

const TOPIC_ID = 'ab'.repeat(16)

export function partition(number: number): Participant {
  return { kind: 'partition', topicId: TOPIC_ID, partition: number }
}

export function group(groupId: string): Participant {
  return { kind: 'group', groupId }
}

export class TestCoordinator {
  readonly config: TransactionConfig
  readonly log: TransactionRecord[] = []
  nowMs = 1_700_000_000_000
  shard: TransactionShard
  /** The transaction markers that the last request or failover produced. */
  markers: readonly Marker[] = []
  #lastProducerId = 0

  constructor(config: Partial<TransactionConfig> = {}) {
    this.config = { ...CONFIG, ...config }
    this.shard = new TransactionShard(this.config)
    this.shard.becomeLeader(this.nowMs)
    this.addFreshIds(100)
  }

  addFreshIds(count: number): void {
    this.shard.addFreshIds(Array.from({ length: count }, () => ++this.#lastProducerId))
  }

  /**
   * Fails over to another broker.
   * @param lostCount the number of records lost from the end of the log.
   */
  failOver(lostCount = 0): void {
    this.log.length -= lostCount
    this.shard = new TransactionShard(this.config)
    for (const record of this.log) this.shard.apply(record)
    this.markers = this.shard.becomeLeader(this.nowMs)
    this.addFreshIds(100)
  }

  commitResult<Response>(result: Result<Response>): Response {
    if (result instanceof StratalogError) throw result
    for (const record of result.records) {
      const { key, value } = encodeTransactionRecord(record)
      this.log.push(decodeTransactionRecord(key, value) as TransactionRecord)
    }
    this.markers = result.markers
    this.shard.checkInvariants()
    return result.response
  }

  init(overrides: { readonly timeoutMs?: number; readonly principal?: string } = {}): TransactionId {
    const [transaction] = this.commitResult(
      this.shard.init({ principal: '', count: 1, timeoutMs: 0, ...overrides }, this.nowMs),
    )
    return transaction!
  }

  tryEnd(
    transaction: TransactionId,
    outcome: Outcome,
    participants: readonly Participant[],
    principal = '',
  ): Result<EndResponse> {
    return this.shard.end({ transaction, principal, outcome, participants }, this.nowMs)
  }

  /** @returns the producer's next transaction id. */
  end(transaction: TransactionId, outcome: Outcome, ...participants: readonly Participant[]): TransactionId {
    const { error, next } = this.commitResult(this.tryEnd(transaction, outcome, participants))
    assert.equal(error, null)
    assert.ok(next !== null)
    return next
  }

  queryOutcome(transaction: TransactionId, participant: Participant, overrides: Partial<OutcomeQuery> = {}): Verdict {
    const query = { transaction, participant, ageMs: 5000, isAbandoned: false, ...overrides }
    return this.commitResult(this.shard.queryOutcome(query, this.nowMs))
  }

  confirmMarkersWritten(markers: readonly Marker[]): void {
    for (const marker of markers) this.commitResult<null>(this.shard.onMarkerWritten(marker))
  }
}

export function outcomeOf(verdict: Verdict): Outcome | 'open' {
  return verdict.kind === 'open' ? 'open' : verdict.marker.outcome
}

export function assertRejected(result: Result<unknown>, code: ErrorName, text: RegExp = /./): void {
  assert.ok(result instanceof StratalogError, 'the request was not rejected')
  assert.equal(result.code, code)
  assert.match(result.message, text)
}

/** Asserts that the request was accepted, possibly with records to commit, and that its response carries the error. */
export function assertResponseError(result: Result<EndResponse>, code: ErrorName): Change<EndResponse> {
  assert.ok(!(result instanceof StratalogError), String(result))
  assert.equal(result.response.error?.code, code)
  return result
}
