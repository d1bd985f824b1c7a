/**
 * Collects the records of one ShareFetch response. It acquires them at the coordinator, and reads their batches from
 * this broker's log.
 *
 * Invariant: no acquired record waits in the broker. Each is either in this response or given back to the coordinator.
 * Giving a record back does not count as a delivery attempt.
 */
import type { ShareFetchRequest } from '@stratalog/kafka'
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { Reservation } from '../../runtime/fetch-memory.ts'
import type { ClientServices } from '../../service/client-services.ts'
import { waitForSocketEvents } from '../../service/queues/polled-takes.ts'
import { interruptionOf, revocationOf, unlessInterrupted } from '../../service/request-context.ts'
import type { JobResult, NamedTopic, TakeSharedResponse } from '../../service/share-groups/share-api.ts'
import type { KafkaContext } from './handler.ts'
import type { SharePartition, ShareSession } from './share-sessions.ts'
import { type ShareRecord, settleRecords } from './share-settlement.ts'

export interface AcquiredRange {
  readonly firstOffset: number
  /** The last offset of the range, inclusive. */
  lastOffset: number
  readonly deliveryCount: number
}

/** Receives the partitions of the response. */
export interface ShareResponseSink {
  deliver(topicPartition: SharePartition, batches: readonly Buffer[], acquired: readonly AcquiredRange[]): void
  addError(topicPartition: SharePartition, error: StratalogError): void
}

type Services = Pick<ClientServices, 'shares' | 'topicNames'>

interface ReadableTopic extends NamedTopic {
  readonly partitions: number[]
}

interface AcquiredRecord extends ShareRecord {
  readonly deliveryCount: number
}

interface FetchedPartition extends SharePartition {
  readonly batches: readonly Buffer[]
  readonly sizeBytes: number
  /** The acquired records in these batches, in ascending order. */
  readonly records: readonly AcquiredRecord[]
}

/** Locks are renewed before the records are sent if the read took more than this fraction of the lock duration. */
const RENEWAL_FRACTION = 0.1

export class ShareDelivery {
  readonly #services: Services
  readonly #context: KafkaContext
  readonly #session: ShareSession
  readonly #sink: ShareResponseSink
  readonly #reservation: Reservation
  /** Records that are acquired, and not yet sent, acknowledged or given back. */
  readonly #pending = new Set<AcquiredRecord>()

  constructor(services: Services, context: KafkaContext, session: ShareSession, sink: ShareResponseSink) {
    this.#services = services
    this.#context = context
    this.#session = session
    this.#sink = sink
    this.#reservation = context.connection.fetchAccount.open()
    context.onSent(() => this.#reservation.release())
  }

  /**
   * Acquires and reads records, and passes them to the sink. Errors: any error from the coordinator.
   *
   * @param mayWait whether the request may wait for records. It is called after partition errors were added, and
   * returns false if the response already has something to report.
   */
  async run(request: ShareFetchRequest, mayWait: () => boolean): Promise<void> {
    const { shares } = this.#services
    const untilMs = shares.nowMs() + request.maxWaitMs
    try {
      for (let isFirstTry = true; ; isFirstTry = false) {
        await this.#session.pendingRelease
        const topics = this.#collectReadableTopics()
        if (topics.length === 0 || this.#session.isClosed) return
        const waitMs = isFirstTry && mayWait() ? Math.max(0, request.maxWaitMs) : 0
        await this.#deliver(topics, request, waitMs)
        const lacksMemory = this.#reservation.isRefused && this.#reservation.usedBytes === 0
        if (!lacksMemory || (!isFirstTry && shares.nowMs() >= untilMs)) return
        if (!(await shares.waitForMemory(this.#context, this.#reservation, untilMs))) return
      }
    } finally {
      this.#reservation.markSending()
    }
  }

  async #deliver(topics: readonly ReadableTopic[], request: ShareFetchRequest, waitMs: number): Promise<void> {
    const { shares } = this.#services
    const session = this.#session
    const count = Math.min(request.maxRecords, session.countMax)
    const acquired = await this.#acquire(topics, count, waitMs)
    if (acquired.length === 0) return
    for (const record of acquired) this.#pending.add(record)
    try {
      const acquiredMs = shares.nowMs()
      let read = await this.#read(topics, acquired.slice(0, count), request.maxBytes)
      if (shares.nowMs() - acquiredMs > session.lockMs * RENEWAL_FRACTION) read = await this.#renew(read)
      // Lets the event loop notice a closed connection before the records are sent.
      await waitForSocketEvents()
      const wantedCount = this.#pending.size
      if (!session.isClosed) this.#send(read)
      session.adaptCountMax(wantedCount, wantedCount - this.#pending.size)
    } finally {
      session.pendingRelease = this.#submitOutcome([...this.#pending], { kind: 'give-back' })
      // The next request reports an unexpected error, if there is one.
      session.pendingRelease.catch(() => undefined)
      this.#pending.clear()
    }
  }

  /** Waits for records. If the member loses its access first, any that still arrive are given back. */
  async #acquire(topics: readonly ReadableTopic[], count: number, waitMs: number): Promise<readonly AcquiredRecord[]> {
    const { groupId } = this.#session
    const wanted = topics.map(({ name, partitions }) => ({ queue: name, partitions }))
    const hasLostTopic = (): boolean => topics.some(({ topicId }) => this.#accessErrorOf(topicId) !== null)
    const interruption = interruptionOf(this.#context, hasLostTopic)
    const taking = this.#services.shares.take(this.#context, { groupId, topics: wanted, count, waitMs }, interruption)
    const taken = await unlessInterrupted(interruption, taking)
    if (taken !== null) {
      this.#session.lockMs = taken.lockMs
      this.#session.allowsRenew = taken.allowsRenew
      return recordsOf(topics, taken)
    }
    // Called for its side effect: it adds an error to the response for each topic that is no longer readable.
    this.#collectReadableTopics()
    taking.then((late) => this.#submitOutcome(recordsOf(topics, late), { kind: 'give-back' })).catch(() => undefined)
    return []
  }

  /** Reads as many batches as the request's limit, the quota and the memory allow. */
  async #read(
    topics: readonly ReadableTopic[],
    acquired: readonly AcquiredRecord[],
    requestedBytes: number,
  ): Promise<readonly FetchedPartition[]> {
    const { shares } = this.#services
    const partitions = [...Map.groupBy(acquired, ({ topicId, partition }) => `${topicId}/${partition}`).values()]
    const firstPartitionIndex = this.#session.responseCount++ % partitions.length
    const fetched: FetchedPartition[] = []
    const removed: AcquiredRecord[] = []
    let maxBytes = Math.min(requestedBytes, shares.quotaBytes(this.#context))
    for (const records of [...partitions.slice(firstPartitionIndex), ...partitions.slice(0, firstPartitionIndex)]) {
      const { topicId, partition } = records[0]!
      const topic = topics.find((each) => each.topicId === topicId)!
      const offsets = records.map(({ offset }) => offset)
      try {
        const wanted = { topic, partition, offsets, maxBytes, isResponseEmpty: fetched.length === 0 }
        const { chunks, sizeBytes, endOffset, ...read } = await shares.read(this.#context, wanted, this.#reservation)
        const removedOffsets = new Set(read.removedOffsets)
        removed.push(...records.filter(({ offset }) => removedOffsets.has(offset)))
        const present = records.filter(({ offset }) => offset < endOffset && !removedOffsets.has(offset))
        if (present.length > 0) fetched.push({ topicId, partition, batches: chunks, sizeBytes, records: present })
        maxBytes -= sizeBytes
        if (endOffset <= offsets.at(-1)!) break
      } catch (error) {
        if (!isStratalogError(error)) throw error
        this.#sink.addError({ topicId, partition }, error)
      }
    }
    // These records were deleted after the coordinator read them. Acknowledge them, so that they are not redelivered.
    for (const record of removed) this.#pending.delete(record)
    await this.#submitOutcome(removed, { kind: 'done' })
    return fetched
  }

  /** Renews the locks of the records that were read, and returns only the records for which that succeeded. */
  async #renew(read: readonly FetchedPartition[]): Promise<readonly FetchedPartition[]> {
    const all = read.flatMap(({ records }) => records)
    const renewed = await this.#submitOutcome(all, { kind: 'extend' })
    return read
      .map((partition) => ({ ...partition, records: partition.records.filter((record) => renewed.has(record)) }))
      .filter(({ records }) => records.length > 0)
  }

  /** Adds the records to the response. This is synchronous, so access cannot be revoked after it was checked here. */
  #send(read: readonly FetchedPartition[]): void {
    const { shares } = this.#services
    const lockedUntilMs = shares.nowMs() + this.#session.lockMs
    let sentBytes = 0
    for (const { batches, sizeBytes, records, ...topicPartition } of read) {
      const accessError = this.#accessErrorOf(topicPartition.topicId)
      if (accessError?.code === 'TOPIC_AUTHORIZATION_FAILED') this.#sink.addError(topicPartition, accessError)
      if (accessError !== null) continue
      for (const record of records) {
        this.#pending.delete(record)
        this.#session.add(topicPartition, record.offset, {
          epoch: record.epoch,
          attempt: record.attempt,
          lockedUntilMs,
        })
      }
      this.#sink.deliver(topicPartition, batches, rangesOf(records))
      sentBytes += sizeBytes
    }
    shares.chargeQuota(this.#context, sentBytes)
  }

  /**
   * Returns the session's partitions that the member can read from this broker, grouped by topic. Adds an error to the
   * response for every other partition.
   */
  #collectReadableTopics(): readonly ReadableTopic[] {
    const { topicNames, shares } = this.#services
    const topics = new Map<string, ReadableTopic>()
    for (const { topicId, partition } of this.#session.partitions()) {
      const name = topicNames.resolve(this.#context, 'read', topicId)
      const partitionError = isStratalogError(name) ? name : shares.partitionError({ name, topicId }, partition)
      if (partitionError !== null) {
        this.#sink.addError({ topicId, partition }, partitionError)
        continue
      }
      topics.getOrInsert(topicId, { name: name as string, topicId, partitions: [] }).partitions.push(partition)
    }
    return [...topics.values()]
  }

  /** Returns the error that denies the member this topic's records, or null. */
  #accessErrorOf(topicId: string): StratalogError | null {
    const name = revocationOf(this.#context) ?? this.#services.topicNames.resolve(this.#context, 'read', topicId)
    return isStratalogError(name) ? name : null
  }

  /** Reports an outcome for the records to the coordinator, and returns the records for which it was accepted. */
  #submitOutcome(records: readonly ShareRecord[], outcome: JobResult['outcome']): Promise<ReadonlySet<ShareRecord>> {
    return settleRecords(this.#services, this.#context, this.#session.groupId, records, outcome)
  }
}

/** Expands the acquired ranges into records, ordered by topic, partition and offset. */
function recordsOf(topics: readonly ReadableTopic[], taken: TakeSharedResponse): readonly AcquiredRecord[] {
  const records: AcquiredRecord[] = []
  for (const [index, { epoch, runs }] of taken.topics.entries()) {
    const { topicId } = topics[index]!
    for (const { partition, firstOffset, lastOffset, attempt, deliveryCount } of runs) {
      for (let offset = firstOffset; offset <= lastOffset; offset++) {
        records.push({ topicId, partition, offset, epoch, attempt, deliveryCount })
      }
    }
  }
  return records
}

function rangesOf(records: readonly AcquiredRecord[]): readonly AcquiredRange[] {
  const ranges: AcquiredRange[] = []
  for (const { offset, deliveryCount } of records) {
    const last = ranges.at(-1)
    if (last?.lastOffset === offset - 1 && last.deliveryCount === deliveryCount) last.lastOffset = offset
    else ranges.push({ firstOffset: offset, lastOffset: offset, deliveryCount })
  }
  return ranges
}
