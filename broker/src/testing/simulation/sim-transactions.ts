/**
 * A simulated client that runs transactions one after another. Each transaction writes to several partitions and is
 * ended by a request to the coordinator. The client records its operations in the run's history for later checks.
 *
 * Sometimes the client disappears, either before it ends a transaction or before the response arrives. To simulate
 * delayed requests, it also resends batches and markers after their transaction has ended.
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { RecordBatchBuilder } from '@stratalog/proto/records'
import type { Random } from 'raft-ts/testing'
import type { EndResponse } from '../../coordinator/transactions/transaction-requests.ts'
import type { Outcome, TransactionId } from '../../coordinator/transactions/transaction-types.ts'
import type { Partition } from '../../partition/partition.ts'
import type { ProduceOutcome } from '../../partition/produce-outcome.ts'
import type { TransactionEnd } from '../../partition/transaction-path.ts'
import { memoryConnection, memoryContext } from '../memory-stream-call.ts'
import type { ClientHost, ClientPartition } from './client-host.ts'
import { newConnection } from './client-link.ts'
import { keyFor } from './compacted-ledger.ts'
import { encodeValueIdentity } from './history.ts'
import type { BrokerCore } from './sim-broker.ts'
import { START_MS } from './sim-clock.ts'

export interface TransactionLoad {
  /** The number that identifies the client in the history. Unlike its producer id, this never changes. */
  readonly producer: number
  /** Mean time between two transactions, ms. */
  readonly everyMs: number
  readonly random: Random
  readonly partitions: readonly ClientPartition[]
  /** Whether the client should stop beginning transactions. */
  readonly isOver: () => boolean
}

/** A transaction's writes to one partition. */
interface PartitionWrites {
  readonly partition: ClientPartition
  readonly batches: readonly Buffer[]
}

const REQUEST_TIMEOUT_MS = 3000
const PARTITIONS_MAX = 4
const BATCHES_MAX = 3
const RECORDS_MAX = 3
const VALUE_BYTES = 32
const CONNECTION_BYTES = 1e9
const COMMIT_CHANCE = 0.75
/** The probability that a client aborts while its batches are in flight. */
const EARLY_ABORT_CHANCE = 0.15
const EARLY_ABORT_DELAY_MS_MAX = 300
/** The probability that a client disappears. If it was about to commit, it sends that request first. */
const VANISH_CHANCE = 0.1
/** Transaction timeouts in ms; 0 = the default. */
const TRANSACTION_TIMEOUTS_MS = [0, 1000, 4000]
const RESEND_CHANCE = 0.3
const RESEND_DELAY_MS_MAX = 3000

export class SimTransactions {
  readonly #clients: ClientHost
  readonly #load: TransactionLoad
  /**
   * The next sequence number to record in the history, by partition. It continues across transactions, unlike the
   * sequence in the log, which restarts at 0 with each transaction.
   */
  readonly #sequences = new Map<number, number>()
  readonly #leaders = new Map<number, number>()
  /** By partition, the markers that the coordinator sends for the last transaction. */
  readonly #markers = new Map<number, TransactionEnd>()
  /** The number of the next transaction in the history. */
  #nextTransactionNumber = 0
  /** The id of the next transaction, if known. */
  #nextTransactionId: TransactionId | null = null
  /** Transactions in progress. */
  #openCount = 0

  constructor(clients: ClientHost, load: TransactionLoad) {
    this.#clients = clients
    this.#load = load
  }

  get openCount(): number {
    return this.#openCount
  }

  async run(): Promise<void> {
    const { random, everyMs, isOver } = this.#load
    for (;;) {
      await this.#pause(random.between(1, 2 * everyMs))
      if (isOver()) return
      await this.#transact()
    }
  }

  async #transact(): Promise<void> {
    const { random, producer, partitions } = this.#load
    this.#openCount++
    // A new producer id may write to a partition before the previous id's markers arrive there. Forget those markers,
    // because resending one is only valid if the partition already has it.
    if (this.#nextTransactionId === null) this.#markers.clear()
    const id = this.#nextTransactionId ?? (await this.#init())
    this.#nextTransactionId = null
    const transaction = this.#nextTransactionNumber++
    const { producerId, producerEpoch } = id
    this.#clients.world.addTrace(
      null,
      () => `transaction ${transaction} of ${producer} is ${producerId}:${producerEpoch}`,
    )
    const count = random.between(1, Math.min(PARTITIONS_MAX, partitions.length))
    const writes = random
      .shuffled(partitions)
      .slice(0, count)
      .map((partition) => this.#buildWrites(partition, id, transaction))
    const abortsEarly = random.chance(EARLY_ABORT_CHANCE)
    const state = { isDecided: false }
    const written = Promise.all(writes.map((part) => this.#write(part, state)))
    const writeResults = await (abortsEarly ? this.#pause(random.between(1, EARLY_ABORT_DELAY_MS_MAX)) : written)
    state.isDecided = true
    const outcome =
      Array.isArray(writeResults) && !writeResults.includes(false) && random.chance(COMMIT_CHANCE) ? 'commit' : 'abort'
    const [{ partition: firstPartition }] = writes as [PartitionWrites]
    const record = (
      event: { readonly kind: 'commit' } | { readonly kind: 'ended'; readonly outcome: 'ok' | 'failed' | 'unknown' },
    ): void => {
      const at = { at: this.#clients.world.now, producer, transaction }
      this.#clients.record(
        firstPartition,
        event.kind === 'commit' ? { ...event, ...at, reads: [], group: null } : { ...event, ...at },
      )
    }
    if (outcome === 'commit') record({ kind: 'commit' })
    const isVanishing = random.chance(VANISH_CHANCE)
    if (isVanishing && outcome === 'commit') void this.#requestEnd(id, outcome, writes)
    const response = isVanishing ? null : await this.#end(id, outcome, writes)
    const isCommitted = outcome === 'commit' && response?.error === null
    record({ kind: 'ended', outcome: isCommitted ? 'ok' : isVanishing && outcome === 'commit' ? 'unknown' : 'failed' })
    this.#nextTransactionId = response?.next ?? null
    this.#openCount--
    if (random.chance(RESEND_CHANCE)) void this.#repeatBatch(random.pick(writes))
    for (const { partition } of writes) {
      const marker = { ...id, nextEpoch: producerEpoch + 1, isCommit: isCommitted, coordinatorEpoch: 1 }
      if (isVanishing) this.#markers.delete(partition.number)
      else this.#markers.set(partition.number, marker)
    }
  }

  /** Obtains a producer id and epoch for the next transaction. Retries until it succeeds. */
  async #init(): Promise<TransactionId> {
    const timeoutMs = this.#load.random.pick(TRANSACTION_TIMEOUTS_MS)
    for (;;) {
      const result = await this.#callAnyBroker((core, context) =>
        core.clients.transactions.api.init(context, 1, timeoutMs),
      )
      if (result !== null && !isStratalogError(result)) return result.transactions[0]!
      this.#clients.countError(result?.code ?? 'NO_ANSWER')
      await this.#pause(this.#clients.backoffMs())
    }
  }

  /** Commits or aborts a transaction. Retries until the request succeeds or fails permanently. */
  async #end(id: TransactionId, outcome: Outcome, writes: readonly PartitionWrites[]): Promise<EndResponse> {
    for (;;) {
      const response = await this.#requestEnd(id, outcome, writes)
      if (response !== null && (response.error === null || !response.error.retriable)) return response
      this.#clients.countError(response?.error?.code ?? 'NO_ANSWER')
      await this.#pause(this.#clients.backoffMs())
    }
  }

  async #requestEnd(
    transaction: TransactionId,
    outcome: Outcome,
    writes: readonly PartitionWrites[],
  ): Promise<EndResponse | null> {
    const partitions = writes.map(({ partition: { topic, partition, topicId } }) => ({ topic, partition, topicId }))
    const endRequest = { transaction, outcome, partitions, groupIds: [], ageMs: 0 }
    const result = await this.#callAnyBroker((core, context) =>
      core.clients.transactions.api.end(context, [endRequest]),
    )
    return isStratalogError(result) ? { error: result, next: null } : (result?.ended[0] ?? null)
  }

  /** Calls any broker. Resolves with null if there is no response. */
  #callAnyBroker<Result>(
    call: (core: BrokerCore, context: ReturnType<typeof memoryContext>) => Promise<Result>,
  ): Promise<Result | StratalogError | null> {
    return new Promise((onResponse) => {
      this.#clients.link.call<Result | StratalogError>({
        brokerId: this.#clients.randomBrokerId(),
        connection: newConnection(),
        timeoutMs: REQUEST_TIMEOUT_MS,
        handle: (core, respond) => {
          call(core, memoryContext(memoryConnection(CONNECTION_BYTES))).then(respond, (error: unknown) => {
            if (!isStratalogError(error)) throw error
            respond(error)
          })
        },
        onResponse,
      })
    })
  }

  #buildWrites(partition: ClientPartition, id: TransactionId, transaction: number): PartitionWrites {
    const { random, producer } = this.#load
    const { number } = partition
    const { now } = this.#clients.world
    const first = this.#sequences.get(number) ?? 0
    let sequence = first
    const batches = Array.from({ length: random.between(1, BATCHES_MAX) }, () => {
      const builder = new RecordBatchBuilder({ codec: 'none' })
      const baseSequence = sequence - first
      for (let remainingCount = random.between(1, RECORDS_MAX); remainingCount > 0; remainingCount--) {
        const value = encodeValueIdentity({ producer, partition: number, sequence: sequence++ }, VALUE_BYTES)
        builder.append({ key: keyFor(partition, sequence), value, timestamp: START_MS + now })
      }
      return builder.buildSync({ ...id, baseSequence, transactional: true })
    })
    this.#sequences.set(number, sequence)
    const values = { producer, partition: number, first, count: sequence - first }
    this.#clients.record(partition, { kind: 'invoke', at: now, ...values, transaction })
    return { partition, batches }
  }

  /**
   * Writes the batches in order, each until it is acknowledged, permanently rejected or abandoned.
   * @returns whether all were acknowledged.
   */
  async #write({ partition, batches }: PartitionWrites, state: { readonly isDecided: boolean }): Promise<boolean> {
    for (const bytes of batches) {
      for (;;) {
        if (state.isDecided) return false
        const outcome = await this.#produce(partition, bytes)
        if (outcome?.kind === 'ok') {
          this.#repeatMarker(partition)
          break
        }
        // A permanent error means that the cluster has aborted the transaction.
        if (outcome !== null && !outcome.error.retriable) return false
        await this.#onError(partition, outcome?.error ?? null)
      }
    }
    return true
  }

  async #repeatBatch({ partition, batches }: PartitionWrites): Promise<void> {
    const { random } = this.#load
    await this.#pause(random.between(1, RESEND_DELAY_MS_MAX))
    await this.#produce(partition, random.pick(batches))
  }

  /**
   * Sometimes resends the previous transaction's marker. The partition has just accepted a batch of the next
   * transaction, so it must already have that marker.
   */
  #repeatMarker(partition: ClientPartition): void {
    const { random } = this.#load
    const marker = this.#markers.get(partition.number)
    this.#markers.delete(partition.number)
    if (marker !== undefined && random.chance(RESEND_CHANCE)) void this.#sendMarker(partition, marker)
  }

  #produce(partition: ClientPartition, bytes: Buffer): Promise<ProduceOutcome | null> {
    const { observer, world } = this.#clients
    return this.#callLeader<ProduceOutcome>(partition, (replica, respond) => {
      if (replica instanceof StratalogError) {
        respond({ kind: 'error', error: replica })
        return
      }
      const { brokerId } = world.current!
      replica.produce(
        Buffer.from(bytes),
        { acks: 'all', timeoutMs: REQUEST_TIMEOUT_MS, awaitsElection: true },
        (outcome) => {
          if (outcome.kind === 'ok') observer.onAcknowledged(brokerId, replica, outcome, bytes)
          respond(outcome)
        },
      )
    })
  }

  #sendMarker(partition: ClientPartition, end: TransactionEnd): Promise<'ended' | StratalogError | null> {
    return this.#callLeader<'ended' | StratalogError>(partition, (replica, respond) => {
      if (replica instanceof StratalogError) {
        respond(replica)
        return
      }
      replica.transactions.end(end).then(
        () => respond('ended'),
        (error: unknown) => {
          if (!(error instanceof StratalogError)) throw error
          respond(error)
        },
      )
    })
  }

  /** Calls the partition's presumed leader. Resolves with null if there is no response. */
  #callLeader<T>(
    { number, topic, topicId, partition }: ClientPartition,
    handle: (replica: Partition | StratalogError, respond: (response: T) => void) => void,
  ): Promise<T | null> {
    return new Promise((onResponse) => {
      this.#clients.link.call<T>({
        brokerId: this.#leaders.get(number) ?? this.#clients.randomBrokerId(),
        connection: newConnection(),
        timeoutMs: REQUEST_TIMEOUT_MS,
        handle: (core, respond) => handle(core.registry.get(topic, partition, topicId), respond),
        onResponse,
      })
    })
  }

  /** Looks up the leader again and backs off before the next call. */
  async #onError(partition: ClientPartition, error: StratalogError | null): Promise<void> {
    this.#clients.countError(error?.code ?? 'NO_ANSWER')
    const leader = error?.leader?.leaderId ?? this.#clients.leaderOf(partition)
    if (leader === null) this.#leaders.delete(partition.number)
    else this.#leaders.set(partition.number, leader)
    await this.#pause(this.#clients.backoffMs())
  }

  #pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.#clients.world.after(delayMs, resolve))
  }
}
