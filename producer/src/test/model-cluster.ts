/**
 * A model of a cluster's guarantees to producers: logs, leaders and sequence number rules, with random network and
 * broker failures. It decodes real batches. The rules follow Kafka's ProducerStateManager.
 */
import { StratalogError, stratalog, toErrorDetail } from '@stratalog/proto'
import { addSequence, decodeBatchSync, readBatchHeader, validateBatch } from '@stratalog/proto/records'
import type { ManualClock } from '@stratalog/test-support/manual-clock'
import type { ProducerIdentity } from '../idempotence.ts'
import type { KnownLeader, ProduceHandlers, ProduceStream, SenderEnvironment } from '../sender-environment.ts'

/** The probability of each fault, per batch or message. */
export interface FaultRates {
  /** The broker rejects the batch with a retriable error before writing it. */
  readonly reject: number
  /** The broker writes the batch and responds with an error that leaves the outcome unknown. */
  readonly unknownOutcome: number
  /** The connection breaks before the message is read. */
  readonly dropBefore: number
  /** The connection breaks after the message was written, before the response. */
  readonly dropAfter: number
  /** The partition's leadership moves to the other broker. */
  readonly move: number
  /** A broker crashes: its streams break, it is unreachable for a while, and the other broker takes over as leader. */
  readonly crash: number
  /** A broker hangs for a while: it receives everything, does nothing, and later processes what it received. */
  readonly freeze: number
  /** The broker rejects with a non-retriable error. */
  readonly fatal: number
}

interface WrittenBatch {
  readonly firstSequence: number
  readonly endSequence: number
  readonly baseOffset: number
}

interface ProducerEntry {
  readonly epoch: number
  readonly batches: WrittenBatch[]
}

/** A broker's availability and open streams. */
class ModelBroker {
  downUntilMs = 0
  frozenUntilMs = 0
  readonly streams = new Set<ModelStream>()
}

/** The ways in which the simulated network can end a stream. */
interface ModelStream {
  /** Breaks the connection. Messages in transit are lost. */
  readonly breakConnection: () => void
  /** Ends the stream for the client only. The broker may still process the messages that were written. */
  readonly abandon: () => void
}

export class ModelPartition {
  leader = 0
  leaderEpoch = 1

  moveTo(brokerId: number): void {
    this.leader = brokerId
    this.leaderEpoch++
  }

  /** The values written, by offset. */
  readonly log: number[] = []
  readonly producers: Map<number, ProducerEntry> = new Map()
  /** The offsets of records whose transaction is still open in this partition, each with its producer identity. */
  readonly openRecords: Map<number, ProducerIdentity> = new Map()
  readonly abortedOffsets: Set<number> = new Set()

  /** The values that read-committed consumers receive. */
  get committed(): number[] {
    return this.log.filter((_, offset) => !this.openRecords.has(offset) && !this.abortedOffsets.has(offset))
  }

  /**
   * Writes a transaction marker, which commits or aborts the producer's open records.
   * @param producerEpoch the marker's epoch, which is the transaction's epoch + 1.
   */
  endTransaction(producerId: number, producerEpoch: number, commits: boolean): void {
    const known = this.producers.get(producerId)
    if (known !== undefined && known.epoch >= producerEpoch) return
    this.producers.set(producerId, { epoch: producerEpoch, batches: [] })
    for (const [offset, identity] of this.openRecords) {
      if (identity.producerId !== producerId) continue
      this.openRecords.delete(offset)
      if (!commits || identity.producerEpoch !== producerEpoch - 1) this.abortedOffsets.add(offset)
    }
  }
}

const TOPIC_ID = Buffer.alloc(16, 7)
const RETAINED_BATCHES_PER_PRODUCER = 5
const BROKER_COUNT = 2
/** Time from a leader's crash or freeze to the next leader. */
export const ELECTION_MS = 1_500
/** How long a crashed or frozen broker is unavailable. */
const OUTAGE_MS = 4_000
/** A connection is closed after this time without a ping response. */
const KEEPALIVE_MS = 3_000

export class ModelCluster {
  readonly partitions: readonly ModelPartition[]
  readonly #time: ManualClock
  readonly #random: () => number
  readonly #rates: FaultRates
  /** A batch with more records is rejected with MESSAGE_TOO_LARGE. */
  recordsPerBatchMax: number
  /** The leader of each partition as the producer knows it, from its last lookup or from an error response. */
  readonly #cachedLeaders: { leader: number; leaderEpoch: number }[]
  readonly #brokers = Array.from({ length: BROKER_COUNT }, () => new ModelBroker())
  /** The virtual time at which faults stop being injected. */
  readonly #faultsEndMs: number
  /** Called when a partition gets a batch of a transaction. */
  onTransactionalBatch: (partition: ModelPartition, identity: ProducerIdentity) => void = () => {}
  #nextProducerId = 1

  constructor(options: {
    readonly time: ManualClock
    readonly random: () => number
    readonly partitionCount: number
    readonly rates: FaultRates
    readonly faultDurationMs: number
    readonly recordsPerBatchMax: number
  }) {
    this.#time = options.time
    this.#random = options.random
    this.#rates = options.rates
    this.recordsPerBatchMax = options.recordsPerBatchMax
    this.#faultsEndMs = options.time.nowMs() + options.faultDurationMs
    this.partitions = Array.from({ length: options.partitionCount }, () => new ModelPartition())
    this.#cachedLeaders = this.partitions.map(() => ({ leader: -1, leaderEpoch: 0 }))
  }

  /** Creates a SenderEnvironment that connects a sender to this cluster. */
  createEnvironment(): SenderEnvironment {
    const time = this.#time
    return {
      now: () => time.nowMs(),
      soon: (callback) => void time.schedule(0, callback),
      after: (ms, callback) => time.schedule(ms, callback),
      random: this.#random,
      leaderOf: (_topic, partition): KnownLeader => {
        const { leader, leaderEpoch } = this.#cachedLeaders[partition]!
        if (leader < 0) return { kind: 'unknown' }
        return { kind: 'leader', broker: address(leader), leaderEpoch, topicId: TOPIC_ID }
      },
      refresh: () => this.#refresh(),
      waitForNewLeader: (_topic, partition, maxMs) => this.#nextLeader(partition, maxMs),
      markSuspect: () => {},
      applyLeader: ({ partition, leader }) => {
        const known = this.#cachedLeaders[partition ?? 0]!
        if (leader === null || leader.leaderId === null || leader.leaderEpoch <= known.leaderEpoch) return false
        this.#cachedLeaders[partition ?? 0] = { leader: leader.leaderId, leaderEpoch: leader.leaderEpoch }
        return true
      },
      preconnect: () => {},
      applyPartitionCount: () => {},
      openStream: (broker, handlers) => this.#openStream(broker.brokerId ?? -1, handlers),
    }
  }

  /** Returns a new producer id, or the next epoch of `previous`. May fail with an injected network error. */
  async initProducerId(previous: ProducerIdentity | null): Promise<ProducerIdentity> {
    await this.#networkDelay()
    if (this.#shouldInject(this.#rates.dropBefore)) throw new StratalogError('NETWORK_EXCEPTION')
    if (previous === null) return { producerId: this.#nextProducerId++, producerEpoch: 0 }
    return { producerId: previous.producerId, producerEpoch: previous.producerEpoch + 1 }
  }

  async #refresh(): Promise<StratalogError | null> {
    await this.#networkDelay()
    if (this.#shouldInject(this.#rates.dropBefore)) return new StratalogError('NETWORK_EXCEPTION')
    this.partitions.forEach(({ leader, leaderEpoch }, index) => {
      if (leaderEpoch >= this.#cachedLeaders[index]!.leaderEpoch) this.#cachedLeaders[index] = { leader, leaderEpoch }
    })
    return null
  }

  /** The long poll for a new leader. It sometimes returns false immediately, like a failing broker. */
  async #nextLeader(partition: number, maxMs: number): Promise<boolean> {
    const endMs = this.#time.nowMs() + maxMs
    const known = this.#cachedLeaders[partition]!
    await this.#networkDelay()
    if (this.#random() < 0.3) return false
    for (;;) {
      const { leader, leaderEpoch } = this.partitions[partition]!
      if (leaderEpoch > known.leaderEpoch) {
        this.#cachedLeaders[partition] = { leader, leaderEpoch }
        return true
      }
      if (this.#time.nowMs() >= endMs) return false
      await new Promise<void>((resolve) => this.#time.schedule(10, resolve))
    }
  }

  /** Crashes a broker; see `FaultRates.crash`. */
  crash(brokerId: number): void {
    const broker = this.#brokers[brokerId]!
    broker.downUntilMs = this.#time.nowMs() + OUTAGE_MS
    for (const stream of [...broker.streams]) stream.breakConnection()
    this.#scheduleFailover(brokerId)
  }

  /** Makes a broker hang; see `FaultRates.freeze`. */
  freeze(brokerId: number): void {
    const broker = this.#brokers[brokerId]!
    broker.frozenUntilMs = this.#time.nowMs() + OUTAGE_MS
    this.#time.schedule(KEEPALIVE_MS, () => {
      if (this.#isFrozen(brokerId)) for (const stream of [...broker.streams]) stream.abandon()
    })
    this.#scheduleFailover(brokerId)
  }

  #isDown(brokerId: number): boolean {
    return this.#time.nowMs() < this.#brokers[brokerId]!.downUntilMs
  }

  #isFrozen(brokerId: number): boolean {
    return this.#time.nowMs() < this.#brokers[brokerId]!.frozenUntilMs
  }

  /** After an election delay, moves this broker's partitions to the other broker, if that one is available. */
  #scheduleFailover(brokerId: number): void {
    const other = 1 - brokerId
    this.#time.schedule(ELECTION_MS, () => {
      if (this.#isDown(other) || this.#isFrozen(other)) return
      for (const partition of this.partitions) if (partition.leader === brokerId) partition.moveTo(other)
    })
  }

  #openStream(brokerId: number, handlers: ProduceHandlers): ProduceStream {
    let open = true
    let unprocessedCount = 0
    let arrivesAtMs = 0
    let respondsAtMs = 0
    let readable = true
    const backlog: stratalog.v1.ProduceRequest.$Properties[] = []
    const broker = this.#brokers[brokerId]!
    const end = (error: StratalogError): void => {
      broker.streams.delete(stream)
      if (!open) return
      open = false
      handlers.onEnd(error)
    }
    const breakConnection = (): void => {
      readable = false
      end(new StratalogError('NETWORK_EXCEPTION'))
    }
    const stream: ModelStream = { breakConnection, abandon: () => end(new StratalogError('NETWORK_EXCEPTION')) }
    broker.streams.add(stream)
    if (this.#isDown(brokerId)) {
      readable = false
      this.#time.schedule(this.#latencyMs(), () => end(new StratalogError('BROKER_NOT_AVAILABLE')))
    }
    /** Processes the messages that arrived while the broker was frozen, even if the client no longer waits. */
    const processBacklog = (): void => {
      for (;;) {
        const message = backlog[0]
        if (message === undefined) return
        if (this.#isFrozen(brokerId)) break
        backlog.shift()
        process(message)
      }
      this.#time.schedule(broker.frozenUntilMs - this.#time.nowMs(), processBacklog)
    }
    const receive = (message: stratalog.v1.ProduceRequest.$Properties): void => {
      if (!this.#isFrozen(brokerId) && this.#shouldInject(this.#rates.freeze)) this.freeze(brokerId)
      if (!this.#isFrozen(brokerId) && backlog.length === 0) process(message)
      else if (backlog.push(message) === 1)
        this.#time.schedule(broker.frozenUntilMs - this.#time.nowMs(), processBacklog)
    }
    const process = (message: stratalog.v1.ProduceRequest.$Properties): void => {
      if (this.#shouldInject(this.#rates.crash)) this.crash(brokerId)
      if (!readable) return
      unprocessedCount--
      if (open) handlers.onDrain()
      if (this.#shouldInject(this.#rates.dropBefore)) {
        breakConnection()
        return
      }
      const acks = (message.batches ?? []).map((batch) => this.#produce(brokerId, batch))
      if (this.#shouldInject(this.#rates.dropAfter)) {
        breakConnection()
        return
      }
      respondsAtMs = Math.max(respondsAtMs, this.#time.nowMs() + this.#latencyMs())
      this.#time.schedule(respondsAtMs - this.#time.nowMs(), () => {
        if (open) handlers.onMessage(stratalog.v1.ProduceResponse.create({ acks }))
      })
    }
    return {
      write: (message) => {
        unprocessedCount++
        arrivesAtMs = Math.max(arrivesAtMs, this.#time.nowMs() + this.#latencyMs())
        this.#time.schedule(arrivesAtMs - this.#time.nowMs(), () => receive(message))
        return unprocessedCount < 3
      },
      end: () => {},
      close: () => {
        open = false
        broker.streams.delete(stream)
      },
    }
  }

  #produce(brokerId: number, request: stratalog.v1.ProduceBatch.$Properties): stratalog.v1.ProduceAck.$Properties {
    const correlationId = request.correlationId ?? 0
    const partition = this.partitions[request.partition ?? 0]!
    const bytes = request.recordBatch as Buffer
    const { recordCount } = validateBatch(bytes, { maxBatchBytes: 1 << 30, deep: true })
    const tooLarge = recordCount > this.recordsPerBatchMax
    const error = tooLarge ? new StratalogError('MESSAGE_TOO_LARGE') : this.#rejectionFor(partition, brokerId)
    if (error !== null) return { correlationId, error: toErrorDetail(error) }
    const openCount = partition.openRecords.size
    const ack = append(partition, bytes)
    if (ack instanceof StratalogError) return { correlationId, error: toErrorDetail(ack) }
    if (partition.openRecords.size > openCount)
      this.onTransactionalBatch(partition, [...partition.openRecords.values()].at(-1)!)
    if (this.#shouldInject(this.#rates.unknownOutcome)) {
      const code = this.#random() < 0.5 ? 'REQUEST_TIMED_OUT' : 'NOT_LEADER_OR_FOLLOWER'
      return { correlationId, error: toErrorDetail(new StratalogError(code)) }
    }
    return { correlationId, ...ack }
  }

  #rejectionFor(partition: ModelPartition, brokerId: number): StratalogError | null {
    if (this.#shouldInject(this.#rates.move) && !this.#isDown(1 - partition.leader))
      partition.moveTo(1 - partition.leader)
    if (partition.leader !== brokerId) return this.#notLeader(partition)
    if (this.#shouldInject(this.#rates.reject)) return new StratalogError('OVERLOADED')
    if (this.#shouldInject(this.#rates.fatal)) return new StratalogError('INVALID_RECORD')
    return null
  }

  /** Creates a NOT_LEADER_OR_FOLLOWER error. Half of them name the current leader. */
  #notLeader({ leader, leaderEpoch }: ModelPartition): StratalogError {
    if (this.#random() < 0.5) return new StratalogError('NOT_LEADER_OR_FOLLOWER')
    const { brokerId, host, port } = address(leader)
    return new StratalogError('NOT_LEADER_OR_FOLLOWER', undefined, {
      leader: { leaderId: brokerId, leaderEpoch, host, port },
    })
  }

  #shouldInject(rate: number): boolean {
    return this.#time.nowMs() < this.#faultsEndMs && this.#random() < rate
  }

  #latencyMs(): number {
    return Math.floor(this.#random() * 8)
  }

  #networkDelay(): Promise<void> {
    return new Promise((resolve) => this.#time.schedule(this.#latencyMs(), resolve))
  }
}

/** Appends a batch if its sequence numbers are valid. Returns the acknowledgement or the error. */
function append(partition: ModelPartition, bytes: Buffer): stratalog.v1.ProduceAck.$Properties | StratalogError {
  const { producerId, producerEpoch, baseSequence, recordCount, transactional } = readBatchHeader(bytes, 0)
  const baseOffset = partition.log.length
  const { leaderEpoch } = partition
  if (producerId !== null && producerEpoch !== null && baseSequence !== null) {
    const entry = partition.producers.get(producerId)
    const verdict = checkSequence(entry, producerEpoch, baseSequence, addSequence(baseSequence, recordCount))
    if (verdict instanceof StratalogError) return verdict
    if (verdict !== null) return { ...fsyncedAck(verdict.baseOffset, leaderEpoch), duplicate: true }
    const isOlder = (open: ProducerIdentity): boolean =>
      open.producerId === producerId && open.producerEpoch < producerEpoch
    if ([...partition.openRecords.values()].some(isOlder)) return new StratalogError('CONCURRENT_TRANSACTIONS')
    const written = { firstSequence: baseSequence, endSequence: addSequence(baseSequence, recordCount), baseOffset }
    const earlier = entry === undefined || entry.epoch !== producerEpoch ? [] : entry.batches
    const batches = [...earlier, written].slice(-RETAINED_BATCHES_PER_PRODUCER)
    partition.producers.set(producerId, { epoch: producerEpoch, batches })
  }
  const reader = decodeBatchSync(bytes, 0)
  for (let record = reader.next(); record !== null; record = reader.next()) {
    const offset = partition.log.push(Number(record.value)) - 1
    if (transactional) partition.openRecords.set(offset, { producerId: producerId!, producerEpoch: producerEpoch! })
  }
  return fsyncedAck(baseOffset, leaderEpoch)
}

function fsyncedAck(baseOffset: number, leaderEpoch: number): stratalog.v1.ProduceAck.$Properties {
  return { baseOffset, leaderEpoch, logAppendTimeMs: -1, durability: stratalog.v1.Durability.DURABILITY_FSYNCED }
}

/**
 * Validates a batch's epoch and sequence numbers. An unknown producer may start at any sequence number.
 * @returns `null` for a new batch, the earlier batch for a duplicate, or the error that rejects the batch.
 */
function checkSequence(
  entry: ProducerEntry | undefined,
  epoch: number,
  firstSequence: number,
  endSequence: number,
): WrittenBatch | StratalogError | null {
  if (entry === undefined) return null
  if (epoch < entry.epoch) return new StratalogError('INVALID_PRODUCER_EPOCH')
  if (epoch > entry.epoch || entry.batches.length === 0) {
    return firstSequence === 0 ? null : new StratalogError('OUT_OF_ORDER_SEQUENCE_NUMBER')
  }
  const duplicate = entry.batches.find(
    (batch) => batch.firstSequence === firstSequence && batch.endSequence === endSequence,
  )
  if (duplicate !== undefined) return duplicate
  if (firstSequence === entry.batches.at(-1)!.endSequence) return null
  if (endSequence <= entry.batches[0]!.firstSequence) return new StratalogError('DUPLICATE_SEQUENCE_NUMBER')
  return new StratalogError('OUT_OF_ORDER_SEQUENCE_NUMBER')
}

function address(brokerId: number): { brokerId: number; host: string; port: number } {
  return { brokerId, host: 'model', port: 9400 + brokerId }
}
