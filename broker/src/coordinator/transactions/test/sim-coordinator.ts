/**
 * A simulated transaction coordinator. It runs the real state machine (`TransactionShard`) on a simulated log, which
 * commits records after a random delay. A failover truncates the log at a random uncommitted record.
 *
 * The deposed leader keeps running for a while, and responds to requests that need no commit. Every record is encoded
 * and decoded. A leader's state must equal that of a follower that applies the same records (`mirror`). This is checked
 * for the changed producers after each event, and for all producers before a failover. After a failover, the state must
 * equal the result of replaying the whole log, and of replaying its checkpoint.
 */
import assert from 'node:assert/strict'
import { StratalogError } from '@stratalog/proto'
import type { Random, Timeline } from 'raft-ts/testing'
import { decodeTransactionRecord, encodeTransactionRecord } from '../transaction-codec.ts'
import type { TransactionRecord } from '../transaction-records.ts'
import type { Result, TransactionConfig, TransactionSummary } from '../transaction-requests.ts'
import { TransactionShard } from '../transaction-shard.ts'
import type { Marker, TransactionId } from '../transaction-types.ts'

export interface CoordinatorWorld {
  readonly timeline: Timeline
  readonly random: Random
  /** Sends a marker to its participant. `confirm` may be called late, repeatedly or never. */
  deliver(marker: Marker, confirm: () => void): void
}

/** A response that is sent when all records before `end` are committed. */
interface PendingResponse {
  readonly end: number
  readonly release: () => void
}

interface Leader {
  readonly shard: TransactionShard
  /** The clock skew of this broker. */
  readonly clockSkewMs: number
  readonly log: TransactionRecord[]
  committedEnd: number
  pendingResponses: PendingResponse[]
  isDeposed: boolean
}

const START_MS = 1_700_000_000_000
const MARKER_RETRY_MS = 200
/** The maximum number of attempts to send an abort marker. After that, the participant must query the outcome. */
const ABORT_ATTEMPTS_MAX = 2
/** The shard is given more producer ids when it has fewer unused ones than this. */
const FRESH_IDS_MIN = 10

export class SimCoordinator {
  readonly #config: TransactionConfig
  readonly #world: CoordinatorWorld
  readonly #committed = new Set<string>()
  #leader: Leader
  #deposedLeader: Leader | null = null
  #mirror: TransactionShard
  #lastProducerId = 0

  constructor(config: TransactionConfig, world: CoordinatorWorld) {
    this.#config = config
    this.#world = world
    this.#mirror = new TransactionShard(config)
    this.#leader = this.#createLeader([])
  }

  get nowMs(): number {
    return START_MS + this.#world.timeline.now
  }

  list(): readonly TransactionSummary[] {
    return this.#leader.shard.list(this.#nowOf(this.#leader))
  }

  /** Whether the committed log records the transaction as committed. */
  isCommitted({ producerId, producerEpoch }: TransactionId): boolean {
    return this.#committed.has(`${producerId}@${producerEpoch}`)
  }

  /**
   * Sends a request to the broker that the sender believes is the leader. `respond` is called with the response, once
   * all records that the response depends on are committed.
   */
  handle<Response>(
    request: (shard: TransactionShard, nowMs: number) => Result<Response>,
    respond: (response: Response | StratalogError) => void,
  ): void {
    const goesToDeposedLeader = this.#deposedLeader !== null && this.#world.random.chance(0.3)
    this.#run(goesToDeposedLeader ? this.#deposedLeader! : this.#leader, request, respond)
  }

  tick(): void {
    const leader = this.#leader
    leader.shard.checkInvariants()
    if ((leader.shard.nextDeadlineMs() ?? Number.POSITIVE_INFINITY) > this.#nowOf(leader)) return
    this.#run(leader, (shard, nowMs) => shard.tick(nowMs), ignore)
  }

  /** Fails over. The next leader keeps an arbitrary prefix of the uncommitted records. */
  failOver(): void {
    const former = this.#leader
    assertSame(former.shard, this.#mirror, 'what a follower applied')
    const keptEnd = this.#world.random.between(former.committedEnd, former.log.length)
    const log = former.log.slice(0, keptEnd)
    former.isDeposed = true
    this.#deposedLeader = former
    this.#world.timeline.after(this.#world.random.below(3000), () => {
      if (this.#deposedLeader === former) this.#deposedLeader = null
    })
    for (const record of log.slice(former.committedEnd)) this.#onCommitted(record)
    this.#leader = this.#createLeader(log)
  }

  /** Checks that the leader's state of all producers equals that of a follower. */
  checkAll(): void {
    assertSame(this.#leader.shard, this.#mirror, 'what a follower applied')
  }

  #createLeader(log: TransactionRecord[]): Leader {
    const shard = rebuildShard(this.#config, log)
    const checkpoint = shard.producerIds().flatMap((producerId) => [...shard.recordsOf(producerId)])
    assertSame(shard, rebuildShard(this.#config, checkpoint), 'the checkpoint applied')
    this.#mirror = rebuildShard(this.#config, log)
    const clockSkewMs = this.#world.random.pick([0, 0, -3_600_000, 3_600_000])
    const leader: Leader = { shard, clockSkewMs, log, committedEnd: log.length, pendingResponses: [], isDeposed: false }
    for (const marker of shard.becomeLeader(this.#nowOf(leader))) this.#send(leader, marker)
    return leader
  }

  #nowOf({ clockSkewMs }: Leader): number {
    return this.nowMs + clockSkewMs
  }

  #run<Response>(
    leader: Leader,
    request: (shard: TransactionShard, nowMs: number) => Result<Response>,
    respond: (response: Response | StratalogError) => void,
  ): void {
    this.#addFreshIds(leader.shard)
    const result = request(leader.shard, this.#nowOf(leader))
    if (result instanceof StratalogError) {
      this.#respondWhenCommitted(leader, () => respond(result))
      return
    }
    const { records, response, markers, needsLeadershipCheck = false } = result
    // A deposed leader's leadership is never confirmed.
    if (needsLeadershipCheck && leader.isDeposed) return
    this.#append(leader, records)
    this.#respondWhenCommitted(leader, () => {
      respond(response)
      for (const marker of markers) this.#send(leader, marker)
    })
  }

  #addFreshIds(shard: TransactionShard): void {
    if (shard.freshIdCount >= FRESH_IDS_MIN || this.#world.random.chance(0.5)) return
    shard.addFreshIds(Array.from({ length: FRESH_IDS_MIN }, () => ++this.#lastProducerId))
  }

  #append(leader: Leader, records: readonly TransactionRecord[]): void {
    if (records.length === 0) return
    for (const record of records) {
      const decoded = roundTrip(record)
      leader.log.push(decoded)
      if (leader.isDeposed) continue
      if (decoded.value === null) this.#checkRemovable(decoded.producerId)
      this.#mirror.apply(decoded)
    }
    if (leader.isDeposed) return
    for (const { producerId } of records) {
      const [ours, theirs] = [leader.shard, this.#mirror].map((shard) => encodeAsText(shard.recordsOf(producerId)))
      assert.deepEqual(ours, theirs, `the leader's state of producer ${producerId} differs from a follower's`)
    }
    const end = leader.log.length
    const { random, timeline } = this.#world
    timeline.after(random.chance(0.05) ? random.below(1000) : random.between(1, 5), () => this.#commitUpTo(leader, end))
  }

  /** Without its producer, a commit would count as aborted at each participant that has missed its marker. */
  #checkRemovable(producerId: number): void {
    for (const { value } of this.#mirror.recordsOf(producerId))
      assert.equal(value?.commits.length ?? 0, 0, `producer ${producerId} was removed with an unconfirmed commit`)
  }

  #commitUpTo(leader: Leader, end: number): void {
    if (leader.isDeposed) return
    for (; leader.committedEnd < end; leader.committedEnd++) this.#onCommitted(leader.log[leader.committedEnd]!)
    const due = leader.pendingResponses.filter((pending) => pending.end <= leader.committedEnd)
    leader.pendingResponses = leader.pendingResponses.filter((pending) => pending.end > leader.committedEnd)
    for (const { release } of due) release()
  }

  #respondWhenCommitted(leader: Leader, release: () => void): void {
    if (leader.committedEnd >= leader.log.length) release()
    else leader.pendingResponses.push({ end: leader.log.length, release })
  }

  /** Called when a record is committed. */
  #onCommitted({ producerId, value }: TransactionRecord): void {
    const committedEpoch = value?.committedEpoch ?? null
    if (committedEpoch !== null) this.#committed.add(`${producerId}@${committedEpoch}`)
  }

  /** Retries the marker until it is confirmed or another broker takes over. */
  #send(leader: Leader, marker: Marker): void {
    let isConfirmed = false
    const attemptsMax = marker.outcome === 'abort' ? ABORT_ATTEMPTS_MAX : Number.POSITIVE_INFINITY
    const attempt = (count: number): void => {
      if (isConfirmed || count > (leader.isDeposed ? 1 : attemptsMax)) return
      this.#world.deliver(marker, () => {
        if (leader.isDeposed) return
        isConfirmed = true
        this.#run(leader, (shard) => shard.onMarkerWritten(marker), ignore)
      })
      this.#world.timeline.after(MARKER_RETRY_MS, () => attempt(count + 1))
    }
    attempt(1)
  }
}

function ignore(): void {}

/** A follower that has applied these records. */
function rebuildShard(config: TransactionConfig, records: readonly TransactionRecord[]): TransactionShard {
  const shard = new TransactionShard(config)
  for (const record of records) shard.apply(record)
  return shard
}

function roundTrip(record: TransactionRecord): TransactionRecord {
  const { key, value } = encodeTransactionRecord(record)
  const decoded = decodeTransactionRecord(key, value)
  assert.equal(decoded.type, 'producer')
  return decoded as TransactionRecord
}

function assertSame(left: TransactionShard, right: TransactionShard, what: string): void {
  const [ours, theirs] = [left, right].map((shard) =>
    shard.producerIds().flatMap((producerId) => encodeAsText(shard.recordsOf(producerId))),
  )
  assert.deepEqual(ours?.sort(), theirs?.sort(), `the leader's state is not ${what}`)
  assert.equal(left.stateBytes, right.stateBytes, `the leader's size is not that of ${what}`)
}

function encodeAsText(records: readonly TransactionRecord[]): string[] {
  return records.map((record) => {
    const { key, value } = encodeTransactionRecord(record)
    return `${key} ${value}`
  })
}
