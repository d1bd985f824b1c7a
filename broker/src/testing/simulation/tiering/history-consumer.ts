/**
 * A simulated consumer that reads a tiered partition from its start, again and again. It uses every read path, and
 * compares each result with the committed history.
 */
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import { AbortedBatches, isControl } from '@stratalog/proto/records'
import type { Random } from 'raft-ts/testing'
import type { Partition } from '../../../partition/partition.ts'
import { PartitionRead, visibleSlicesOf } from '../../../partition/partition-read.ts'
import type { ClientHost, ClientPartition } from '../client-host.ts'
import { newConnection } from '../client-link.ts'
import { type BatchInfo, readBatchInfos } from '../log-image.ts'
import { groupOf } from '../observer.ts'
import { START_MS } from '../sim-clock.ts'
import { assertInvariant } from '../violation.ts'
import type { TieredPartition, TieringObserver } from './tiering-observer.ts'

/** The outcome of one request: the next position, or that the consumer has reached the end or has to retry. */
type Step = number | 'end' | 'failed'

const TIMEOUT_MS = 5000
const PASS_PAUSE_MS_MAX = 6000
const READ_BYTES = [1, 3000, 20_000, 64_000]

export class HistoryConsumer {
  readonly partition: ClientPartition
  /** The virtual time at which the last complete pass began; -1 before it has ended. */
  completedPassFromMs = -1
  readonly #clients: ClientHost
  readonly #observer: TieringObserver
  readonly #model: TieredPartition
  readonly #random: Random
  #lastBatch: BatchInfo | null = null
  #isPassAbandoned = false

  constructor(clients: ClientHost, observer: TieringObserver, partition: ClientPartition) {
    this.partition = partition
    this.#clients = clients
    this.#observer = observer
    this.#model = observer.partitionOf(groupOf(partition))
    this.#random = clients.world.random(5000 + partition.number)
  }

  async run(): Promise<void> {
    while (!this.#clients.isDeleted(this.partition)) {
      await this.#pause(this.#random.between(1, PASS_PAUSE_MS_MAX))
      const fromMs = this.#clients.world.now
      this.#isPassAbandoned = false
      for (let position = 0; !this.#isPassAbandoned && !this.#clients.isDeleted(this.partition);) {
        const step = await this.#request(position)
        if (step === 'end') break
        if (step === 'failed') await this.#pause(this.#random.between(50, 500))
        else position = step
      }
      if (!this.#isPassAbandoned) this.completedPassFromMs = fromMs
    }
  }

  /** Ends the current pass after its next request, so that a new one begins. */
  abandonPass(): void {
    this.#isPassAbandoned = true
  }

  #request(position: number): Promise<Step> {
    const { topic, topicId, partition } = this.partition
    const clients = this.#clients
    const leaderId = this.#random.chance(0.15) ? null : clients.leaderOf(this.partition)
    return new Promise((resolve) => {
      clients.link.call<Step>({
        brokerId: leaderId ?? clients.randomBrokerId(),
        connection: newConnection(),
        timeoutMs: TIMEOUT_MS,
        handle: (core, respond) => {
          const replica = core.registry.get(topic, partition, topicId)
          if (isStratalogError(replica)) respond('failed')
          else void this.#serve(replica, position).then(respond)
        },
        onResponse: (step) => resolve(step ?? 'failed'),
      })
    })
  }

  async #serve(replica: Partition, position: number): Promise<Step> {
    try {
      if (replica.isServing && this.#random.chance(0.2)) await this.#checkEpochEnd(replica)
      if (replica.isServing && this.#random.chance(0.1)) await this.#checkTimeLookup(replica)
      const read = await this.#read(replica, position)
      this.#checkRead(position, read)
      if (read.nextOffset > position && read.nextOffset < replica.bounds().visibleEnd) return read.nextOffset
      return replica.isServing ? 'end' : 'failed'
    } catch (error) {
      if (!isStratalogError(error)) throw error
      return this.#onError(replica, position, error)
    }
  }

  /** Reads as a native or a Kafka client does, from the leader or a follower. */
  async #read(replica: Partition, position: number): Promise<PartitionRead> {
    const maxBytes = this.#random.pick(READ_BYTES)
    if (!replica.isServing) return await replica.readCommitted(position, maxBytes)
    if (this.#random.chance(0.5)) return await replica.read(position, maxBytes)
    const read = await replica.records.read(position, maxBytes, { isolation: 'committed' })
    const aborted = new AbortedBatches(read.aborted)
    const chunks = visibleSlicesOf(read.chunks, (chunk, at) => !isControl(chunk, at) && !aborted.has(chunk, at))
    return new PartitionRead(chunks, read.nextOffset, read.source)
  }

  #checkRead(position: number, { bytes, nextOffset, source }: PartitionRead): void {
    const { history, group } = this.#model
    const batches = bytes === null ? [] : readBatchInfos(bytes)
    if (source === 'bucket') this.#observer.coverage.coldReads++
    this.#lastBatch = batches.at(-1) ?? this.#lastBatch
    this.#clients.world.hash.add(nextOffset)
    history.whenDecided(nextOffset, () => {
      const difference = history.differenceOf(batches, position, nextOffset)
      assertInvariant(
        difference === null,
        'reads-exact',
        () => `a read of ${group} from ${position} to ${nextOffset} (${String(source)}) has ${difference}`,
      )
    })
  }

  /** Checks that a client which has read a committed batch does not detect a truncation below its end. */
  async #checkEpochEnd(replica: Partition): Promise<void> {
    const batch = this.#lastBatch
    if (batch === null || batch.end > replica.bounds().highWatermark) return
    const error = replica.checkEpoch(batch.epoch, batch.end)
    const epochEnd = await replica.records.endOfEpoch(batch.epoch)
    assertInvariant(
      error === null && epochEnd !== null && epochEnd.endOffset >= batch.end,
      'no-false-truncation',
      () =>
        `${this.#model.group} has epoch ${batch.epoch} up to ${batch.end}, but reports ${error?.message ?? `the end ${epochEnd?.endOffset}`}`,
    )
  }

  /** Checks that a lookup by time skips no record that must be kept. */
  async #checkTimeLookup(replica: Partition): Promise<void> {
    const { history, group } = this.#model
    const timestampMs = START_MS + this.#random.below(this.#clients.world.now)
    const { readableEnd } = replica.bounds()
    const hit = await replica.offsetForTimestamp(timestampMs)
    const skipped = history
      .visibleBatches(this.#observer.firstKeptOffset(this.#model), Math.min(hit?.offset ?? readableEnd, readableEnd))
      .find(({ maxTimestamp }) => maxTimestamp >= timestampMs)
    assertInvariant(
      skipped === undefined && (hit === null || hit.timestamp >= timestampMs),
      'reads-exact',
      () => `a lookup of time ${timestampMs} in ${group} finds offset ${hit?.offset} instead of ${skipped?.base}`,
    )
  }

  #onError(replica: Partition, position: number, error: StratalogError): Step {
    const description = `a read of ${this.#model.group} at ${position} fails with ${error.code}: ${error.message}`
    if (this.#clients.isDeleted(this.partition)) return 'end'
    this.#clients.world.addTrace(null, () => description)
    if (error.metadata['reason'] === 'bucket') this.#observer.coverage.failedColdReads++
    if (error.code === 'PARTITION_DAMAGED') this.#observer.onDamageReported(description)
    if (error.code !== 'OFFSET_OUT_OF_RANGE') return 'failed'
    const { logStartOffset } = replica.bounds()
    if (position < logStartOffset) return replica.isServing ? logStartOffset : 'failed'
    // Only a replica that lags may report an offset at or above its log start as out of range.
    assertInvariant(position >= Number(error.metadata['visibleEnd']), 'bucket-errors-retriable', () => description)
    return 'failed'
  }

  #pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.#clients.world.after(delayMs, resolve))
  }
}
