/**
 * Holds the producers of one `__transaction_state` partition. It also tracks the size of their log records, and keeps a
 * pool of unused ids for new producers.
 */
import { invariant } from '@stratalog/proto'
import { DeadlineQueue } from '../consumer-groups/deadline-queue.ts'
import { Producer } from './producer.ts'
import type { ProducerValue, Registration, TransactionRecord } from './transaction-records.ts'
import type { TransactionConfig } from './transaction-requests.ts'
import { distinctParticipants, type Participant } from './transaction-types.ts'

export interface NewProducer extends Pick<ProducerValue, 'principal' | 'timeoutMs'> {
  /** Default: none. */
  readonly registration?: Registration | null
}

/** Estimated size of a record's frame, key and value, without commits and principal. */
const RECORD_BYTES = 190
const REGISTRATION_BYTES = 85
/** Estimated size of a client's producer alias and first sequences. */
const ALIAS_BYTES = 70
const SEQUENCE_BYTES = 60
const COMMIT_BYTES = 75
/** Estimated size of a partition in the JSON of a commit. */
const PARTITION_BYTES = 40
const GROUP_BYTES = 3

export class ProducerTable {
  readonly #config: Pick<TransactionConfig, 'producerExpiryMs' | 'registrationExpiryMs'>
  readonly #producers = new Map<number, Producer>()
  /** The producers that have a transactional id, by that id. */
  readonly #byTransactionalId = new Map<string, Producer>()
  readonly #deadlines = new DeadlineQueue<Producer>()
  readonly #freshIds: number[] = []
  #stateBytes = 0

  constructor(config: Pick<TransactionConfig, 'producerExpiryMs' | 'registrationExpiryMs'>) {
    this.#config = config
  }

  get size(): number {
    return this.#producers.size
  }

  /** Estimated size of all records in bytes. */
  get stateBytes(): number {
    return this.#stateBytes
  }

  get freshIdCount(): number {
    return this.#freshIds.length
  }

  addFreshIds(producerIds: readonly number[]): void {
    for (const producerId of producerIds) this.#freshIds.push(producerId)
  }

  get(producerId: number): Producer | undefined {
    return this.#producers.get(producerId)
  }

  /** The producer that holds the transactional id now. Producers that have exhausted their epochs are excluded. */
  getByTransactionalId(transactionalId: string): Producer | undefined {
    return this.#byTransactionalId.get(transactionalId)
  }

  values(): Iterable<Producer> {
    return this.#producers.values()
  }

  /**
   * Adds, updates or removes a producer.
   * @param value null removes the producer.
   * @returns the record of the change.
   */
  set(producerId: number, value: ProducerValue | null): TransactionRecord {
    const producer = this.#producers.get(producerId)
    this.#stateBytes += bytesOf(value) - bytesOf(producer?.value ?? null)
    if (value === null) {
      if (producer !== undefined) {
        this.#unregister(producer)
        this.#deadlines.remove(producer)
      }
      this.#producers.delete(producerId)
    } else if (producer === undefined) {
      const created = new Producer(producerId, value)
      this.#producers.set(producerId, created)
      // The new producer takes over the transactional id, unless a successor has already replaced it.
      if (value.registration !== null && value.successorId === null) {
        this.#byTransactionalId.set(value.registration.transactionalId, created)
      }
    } else {
      if (value.successorId !== null) this.#unregister(producer)
      producer.value = value
    }
    return { type: 'producer', producerId, value }
  }

  /** A record of the producer's current state. Committing it also proves that this broker is still the leader. */
  currentStateRecord(producerId: number): TransactionRecord {
    return { type: 'producer', producerId, value: this.#producers.get(producerId)?.value ?? null }
  }

  /** Creates a producer. Requires an unused producer id. */
  create({ principal, timeoutMs, registration = null }: NewProducer, nowMs: number): Producer {
    const producerId = this.#freshIds.pop()
    invariant(producerId !== undefined, 'there is no fresh producer id')
    invariant(!this.#producers.has(producerId), () => `producer id ${producerId} is already in use`)
    const epochs = { producerEpoch: 0, committedEpoch: null, abandonedEpoch: null }
    this.set(producerId, { principal, timeoutMs, ...epochs, commits: [], successorId: null, registration })
    const producer = this.#producers.get(producerId)!
    this.startExpiry(producer, nowMs)
    return producer
  }

  /**
   * Removes `count` to `count + extraCount` idle transactional ids, the longest-idle first; none if there are fewer.
   * @returns the records of the change.
   */
  evict(count: number, extraCount: number): TransactionRecord[] {
    const idle = [...this.#producers.values()].filter(({ value, isIdle }) => value.registration !== null && isIdle)
    if (idle.length < count) return []
    idle.sort((left, right) => left.usedAtMs - right.usedAtMs)
    return idle.slice(0, count + extraCount).map(({ producerId }) => this.set(producerId, null))
  }

  startExpiry(producer: Producer, nowMs: number): void {
    this.touch(producer, nowMs)
    this.schedule(producer)
  }

  /** Marks the producer as used, which postpones its expiry. */
  touch(producer: Producer, nowMs: number): void {
    const { producerExpiryMs, registrationExpiryMs } = this.#config
    producer.usedAtMs = nowMs
    producer.expiresAtMs = nowMs + (producer.value.registration === null ? producerExpiryMs : registrationExpiryMs)
  }

  /** Updates the producer's entry in the deadline queue. Must be called when its deadline may have moved earlier. */
  schedule(producer: Producer): void {
    this.#deadlines.schedule(producer)
  }

  /** A lower bound on the next deadline; null if there is none. */
  get nextDeadlineMs(): number | null {
    return this.#deadlines.nextMs
  }

  takeDue(nowMs: number): readonly Producer[] {
    return this.#deadlines.takeDue(nowMs)
  }

  /** For tests. */
  checkInvariants(): void {
    let stateBytes = 0
    for (const producer of this.#producers.values()) {
      const { producerId, value } = producer
      const { producerEpoch, committedEpoch, abandonedEpoch, commits, registration } = value
      stateBytes += bytesOf(value)
      const endedEpochs = [committedEpoch, abandonedEpoch, ...commits.map((commit) => commit.producerEpoch)]
      const isInOrder = endedEpochs.every((epoch) => epoch === null || epoch < producerEpoch)
      invariant(isInOrder, () => `producer ${producerId} has ended a transaction that it has not begun`)
      const participants = [...commits.flatMap((commit) => commit.participants), ...(registration?.joined ?? [])]
      const areDistinct = distinctParticipants(participants).length === participants.length
      invariant(areDistinct, () => `a participant is in two transactions of producer ${producerId}`)
      if (registration === null || value.successorId !== null) continue
      const isFound = this.#byTransactionalId.get(registration.transactionalId) === producer
      invariant(isFound, () => `producer ${producerId} is missing from the transactional id index`)
    }
    invariant(stateBytes === this.#stateBytes, () => `the records have ${stateBytes} bytes, not ${this.#stateBytes}`)
  }

  #unregister(producer: Producer): void {
    const transactionalId = producer.value.registration?.transactionalId ?? ''
    if (this.#byTransactionalId.get(transactionalId) === producer) this.#byTransactionalId.delete(transactionalId)
  }
}

function bytesOf(value: ProducerValue | null): number {
  if (value === null) return 0
  const { principal, commits, registration } = value
  let bytes = RECORD_BYTES + principal.length
  if (registration !== null) {
    const { transactionalId, joined, alias } = registration
    bytes += REGISTRATION_BYTES + transactionalId.length + participantsBytes(joined)
    if (alias !== null) bytes += ALIAS_BYTES + SEQUENCE_BYTES * Object.keys(alias.sequences).length
  }
  for (const { participants } of commits) bytes += COMMIT_BYTES + participantsBytes(participants)
  return bytes
}

function participantsBytes(participants: readonly Participant[]): number {
  let bytes = 0
  for (const participant of participants) {
    bytes += participant.kind === 'group' ? GROUP_BYTES + participant.groupId.length : PARTITION_BYTES
  }
  return bytes
}
