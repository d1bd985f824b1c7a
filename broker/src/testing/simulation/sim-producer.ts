/**
 * A simulated idempotent producer. For each partition it sends batches in order to the leader, up to five at a time,
 * and retries unacknowledged batches indefinitely with the same sequence numbers.
 *
 * Like Kafka's Java producer, it keeps only one batch in flight after a failure, until a batch is acknowledged. Its first
 * batches are sent together, so a later one arrives first if an earlier one is lost or rejected.
 */
import { StratalogError } from '@stratalog/proto'
import { RecordBatchBuilder } from '@stratalog/proto/records'
import type { ProduceOutcome } from '../../partition/produce-outcome.ts'
import { enableRefCounting } from '../../runtime/frame-memory.ts'
import { concatUnpooled } from '../network/sim-wire.ts'
import type { ClientHost, ClientPartition } from './client-host.ts'
import { type Connection, newConnection } from './client-link.ts'
import { keyFor, shortLivedRecord } from './compacted-ledger.ts'
import { encodeValueIdentity } from './history.ts'
import { START_MS } from './sim-clock.ts'

export interface ProducerName {
  readonly producerId: number
  /** Stands for the producer in values and in the history, whose checker keeps 32 bits. */
  readonly number: number
}

interface PendingBatch {
  readonly baseSequence: number
  readonly recordCount: number
  readonly bytes: Buffer
  /** The value of `#attempt` when the batch was last sent; -1 if it has not been sent yet. */
  attempt: number
}

/** Maximum batches in flight, as in Kafka's producers. */
const IN_FLIGHT_MAX = 5
/** Maximum unacknowledged batches. Beyond it, no new ones are produced. */
const PENDING_MAX = 20
const TIMEOUT_MS = 3000

/** Sends and retries the batches of one producer for one partition. */
export class PartitionProducer {
  readonly partition: ClientPartition
  readonly #clientHost: ClientHost
  readonly #producer: ProducerName
  #pending: PendingBatch[] = []
  #nextSequence = 0
  /** Incremented whenever the batches in flight are abandoned for a retry. */
  #attempt = 0
  #leaderId: number
  #connection: Connection = newConnection()
  #isBackingOff = false
  /** Whether nothing was acknowledged since the last failure. */
  #isRetrying = false
  #closed = false

  constructor(clients: ClientHost, partition: ClientPartition, producer: ProducerName) {
    this.#clientHost = clients
    this.partition = partition
    this.#producer = producer
    this.#leaderId = clients.randomBrokerId()
  }

  /** Number of batches that are not acknowledged yet. */
  get pendingCount(): number {
    return this.#pending.length
  }

  /** Queues a new batch for sending. Does nothing if `PENDING_MAX` batches are already unacknowledged. */
  produce(recordCount: number, valueBytes: number): void {
    if (this.#closed || this.#pending.length >= PENDING_MAX) return
    const baseSequence = this.#nextSequence
    // The first batch goes to any broker. The leader may become known before that broker has responded.
    if (baseSequence > 0 && this.#attempt === 0)
      this.#leaderId = this.#clientHost.leaderOf(this.partition) ?? this.#leaderId
    this.#nextSequence += recordCount
    const bytes = this.#build(baseSequence, recordCount, valueBytes)
    this.#pending.push({ baseSequence, recordCount, bytes, attempt: -1 })
    this.#clientHost.record(this.partition, { kind: 'invoke', ...this.#historyFields(baseSequence, recordCount) })
    this.#sendPending()
  }

  /** Called when the topic is deleted. The outcome of the batches in flight stays unknown. */
  close(reason: string): void {
    this.#closed = true
    for (const { baseSequence, recordCount } of this.#pending) {
      this.#clientHost.record(this.partition, {
        kind: 'info',
        ...this.#historyFields(baseSequence, recordCount),
        error: reason,
      })
    }
    this.#pending = []
  }

  #build(baseSequence: number, recordCount: number, valueBytes: number): Buffer {
    const builder = new RecordBatchBuilder({ codec: 'none' })
    const { number: partition } = this.partition
    const timestamp = START_MS + this.#clientHost.world.now
    for (let i = 0; i < recordCount; i++) {
      const name = { producer: this.#producer.number, partition, sequence: baseSequence + i }
      const value = encodeValueIdentity(name, valueBytes)
      const record = this.partition.deletesKeys
        ? shortLivedRecord(name.producer, name.sequence, value)
        : { key: keyFor(this.partition, name.sequence), value }
      builder.append({ ...record, timestamp })
    }
    return builder.buildSync({ producerId: this.#producer.producerId, producerEpoch: 0, baseSequence })
  }

  #historyFields(first: number, count: number) {
    return {
      at: this.#clientHost.world.now,
      producer: this.#producer.number,
      partition: this.partition.number,
      first,
      count,
    }
  }

  #sendPending(): void {
    if (this.#isBackingOff) return
    for (const pending of this.#pending.slice(0, this.#isRetrying ? 1 : IN_FLIGHT_MAX)) {
      if (pending.attempt !== this.#attempt) this.#send(pending)
    }
  }

  #send(pending: PendingBatch): void {
    const attempt = this.#attempt
    pending.attempt = attempt
    const { topic, topicId, partition } = this.partition
    const { observer, link } = this.#clientHost
    if (this.#clientHost.isAvoided(this.#leaderId)) this.#leaderId = this.#clientHost.randomBrokerId()
    link.call<ProduceOutcome>({
      brokerId: this.#leaderId,
      connection: this.#connection,
      timeoutMs: TIMEOUT_MS,
      handle: (core, respond) => {
        const { current } = this.#clientHost.world
        const replica = core.registry.get(topic, partition, topicId)
        if (replica instanceof StratalogError) {
          respond({ kind: 'error', error: replica })
          return
        }
        const options = { acks: 'all', timeoutMs: TIMEOUT_MS, awaitsElection: true } as const
        const batch = concatUnpooled([pending.bytes])
        enableRefCounting(batch, batch.length)
        replica.produce(batch, options, (outcome) => {
          if (outcome.kind === 'ok') observer.onAcknowledged(current!.brokerId, replica, outcome, pending.bytes)
          respond(outcome)
        })
      },
      onResponse: (outcome) => {
        if (attempt === this.#attempt) this.#onResponse(pending, outcome)
      },
    })
  }

  #onResponse(pending: PendingBatch, outcome: ProduceOutcome | null): void {
    if (this.#closed) return
    const ackedOffset = outcome?.kind === 'ok' ? outcome.baseOffset : isOldDuplicate(outcome) ? -1 : null
    if (ackedOffset === null) {
      this.#retry(outcome?.kind === 'error' ? outcome.error : null)
      return
    }
    this.#pending = this.#pending.filter((each) => each !== pending)
    this.#isRetrying = false
    const { baseSequence, recordCount } = pending
    const durability = outcome?.kind === 'ok' ? outcome.durability : 'fsynced'
    const values = this.#historyFields(baseSequence, recordCount)
    this.#clientHost.record(this.partition, { kind: 'ok', ...values, offset: ackedOffset, acks: 'all', durability })
    this.#clientHost.acknowledgedCount += recordCount
    this.#sendPending()
  }

  /** Resends all unacknowledged batches after a backoff, possibly to another broker. */
  #retry(error: StratalogError | null): void {
    this.#clientHost.countError(error?.code ?? 'NO_ANSWER')
    if (this.#clientHost.isDeleted(this.partition)) {
      this.close(error?.code ?? 'NO_ANSWER')
      return
    }
    this.#attempt++
    this.#isRetrying = true
    this.#connection = newConnection()
    this.#leaderId =
      error?.leader?.leaderId ?? this.#clientHost.leaderOf(this.partition) ?? this.#clientHost.randomBrokerId()
    this.#isBackingOff = true
    this.#clientHost.world.after(this.#clientHost.backoffMs(), () => {
      this.#isBackingOff = false
      this.#sendPending()
    })
  }
}

/** Whether the batch was already written, but so long ago that the broker no longer knows its offset. */
function isOldDuplicate(outcome: ProduceOutcome | null): boolean {
  return outcome?.kind === 'error' && outcome.error.code === 'DUPLICATE_SEQUENCE_NUMBER'
}
