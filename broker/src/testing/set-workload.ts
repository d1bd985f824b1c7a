/**
 * Idempotent producers that write to a {@link ReplicaSet} through failures, and a check that no acknowledged batch was
 * lost, changed, duplicated or reordered.
 *
 * Each producer keeps up to five batches in flight. After an error it resends from its first unacknowledged batch, as
 * the producer library does.
 */
import assert from 'node:assert/strict'
import { decodeBatchSync, iterateBatches } from '@stratalog/proto/records'
import type { Partition } from '../partition/partition.ts'
import { clientBatch } from './client-batches.ts'
import type { ReplicaSet } from './replica-set.ts'

const IN_FLIGHT_MAX = 5

class Writer {
  readonly producerId: number
  /** The offset of each acknowledged batch, by sequence number. Each batch has one record. */
  readonly acknowledged = new Map<number, number>()
  /** Violations found so far. */
  readonly failures: string[] = []
  #nextSequence = 0
  #inFlightCount = 0
  /** Incremented at each resend. Responses to earlier attempts are ignored, because their batches are sent again. */
  #attempt = 0
  #mustResend = false

  constructor(producerId: number) {
    this.producerId = producerId
  }

  /** Sends batches until `IN_FLIGHT_MAX` are in flight or all `batchCount` have been sent. */
  send(partition: Partition, batchCount: number, valueBytes: number): void {
    if (this.#mustResend) {
      this.#mustResend = false
      this.#attempt++
      this.#inFlightCount = 0
      this.#nextSequence = this.acknowledged.size
    }
    while (this.#inFlightCount < IN_FLIGHT_MAX && this.#nextSequence < batchCount && !this.#mustResend)
      this.#sendNext(partition, valueBytes)
  }

  /** Schedules a resend, because the batches in flight may never get a response. */
  onLeaderChanged(): void {
    this.#mustResend = true
  }

  #sendNext(partition: Partition, valueBytes: number): void {
    const sequence = this.#nextSequence++
    const attempt = this.#attempt
    this.#inFlightCount++
    const { producerId } = this
    const batch = clientBatch(`p${producerId}.${sequence}`, { producerId, baseSequence: sequence, valueBytes })
    partition.produce(batch, { acks: 'all', timeoutMs: 1e9 }, (outcome) => {
      if (attempt !== this.#attempt) return
      this.#inFlightCount--
      if (outcome.kind === 'error') {
        // After one batch is rejected, the batches behind it fail as out of order. That is not a violation.
        const followsRejection = this.#mustResend
        this.#mustResend = true
        if (outcome.error.retriable || followsRejection) return
        this.failures.push(`p${producerId}.${sequence}: ${outcome.error.code} ${outcome.error.message}`)
      } else if (!this.#mustResend) {
        if (sequence !== this.acknowledged.size)
          this.failures.push(`p${producerId}.${sequence}: acknowledged out of order`)
        this.acknowledged.set(sequence, outcome.baseOffset)
      }
    })
  }
}

export class SetWorkload {
  readonly #set: ReplicaSet
  readonly #writers: readonly Writer[]
  readonly #batchCount: number
  readonly #valueBytes: number
  #lastLeader: Partition | null = null

  constructor(set: ReplicaSet, options: { batchCount: number; writerCount?: number; valueBytes?: number }) {
    this.#set = set
    this.#batchCount = options.batchCount
    this.#valueBytes = options.valueBytes ?? 0
    this.#writers = Array.from({ length: options.writerCount ?? 2 }, (_, i) => new Writer(i + 1))
  }

  get isDone(): boolean {
    return this.#writers.every(({ acknowledged }) => acknowledged.size === this.#batchCount)
  }

  get acknowledgedCount(): number {
    return this.#writers.reduce((sum, { acknowledged }) => sum + acknowledged.size, 0)
  }

  /** Lets every producer send to the current leader, if there is one. */
  step(): void {
    const { leaderId } = this.#set
    if (leaderId === null) return
    const leader = this.#set.at(leaderId)
    if (leader !== this.#lastLeader) for (const writer of this.#writers) writer.onLeaderChanged()
    this.#lastLeader = leader
    for (const writer of this.#writers) {
      assert.deepEqual(writer.failures, [])
      writer.send(leader, this.#batchCount, this.#valueBytes)
    }
  }

  /** Asserts that every acknowledged batch is at its offset, and that each occurs once, in its producer's order. */
  async verify(partition: Partition): Promise<void> {
    const found = await labelsIn(partition)
    const byLabel = new Map<string, number>()
    const lastSequences = new Map<string, number>()
    for (const [offset, label] of found) {
      assert.equal(byLabel.has(label), false, `${label} is duplicated`)
      byLabel.set(label, offset)
      const [producer, sequence] = label.split('.') as [string, string]
      assert.equal(
        Number(sequence),
        (lastSequences.get(producer) ?? -1) + 1,
        `${label} after ${producer}.${lastSequences.get(producer)}`,
      )
      lastSequences.set(producer, Number(sequence))
    }
    for (const { producerId, acknowledged } of this.#writers) {
      for (const [sequence, offset] of acknowledged) {
        assert.equal(
          byLabel.get(`p${producerId}.${sequence}`),
          offset,
          `p${producerId}.${sequence} is not at its acknowledged offset`,
        )
      }
    }
  }
}

/** Returns the label (the value's text, such as `p1.7`) of each committed record of a replica, by offset. */
export async function labelsIn(partition: Partition): Promise<Map<number, string>> {
  const labels = new Map<number, string>()
  for (let next: number = partition.bounds().logStartOffset; ;) {
    const { bytes, nextOffset } = await partition.readCommitted(next, 1 << 20)
    if (bytes === null) return labels
    for (const { position } of iterateBatches(bytes)) {
      for (const record of decodeBatchSync(bytes, position)) {
        labels.set(record.offset, record.value!.toString().trimEnd().replace(/-0$/, ''))
      }
    }
    next = nextOffset
  }
}
