/**
 * A seeded simulation of transactions under faults. Clients write to partitions and groups, and then commit, stall,
 * throw or crash; messages are lost, duplicated or long delayed; the coordinator fails over without the old leader
 * noticing, possibly to a broker whose clock is an hour off; operators abort transactions.
 *
 * After every event:
 * - No two clients have the same producer id and epoch, even if they share a `transactional.id`.
 * - A transaction has the same outcome at all its participants and for its client (sim-transaction.ts), and the log
 *   records it first.
 * - No participant accepts data of a transaction that has ended there.
 * - No producer with an unconfirmed commit is removed.
 * - The leader's state equals the result of replaying its records (sim-coordinator.ts).
 * At the end faults stop. Apart from a short grace period, no transaction stays open beyond its timeout and every
 * participant learns of each commit.
 */
import { invariant, StratalogError } from '@stratalog/proto'
import { Random, Timeline } from 'raft-ts/testing'
import type {
  AddParticipantsRequest,
  EndRequest,
  EndResponse,
  InitRequest,
  OutcomeQuery,
  RegisteredEndRequest,
  RegisterRequest,
  Result,
  TransactionConfig,
  Translation,
  Verdict,
} from '../transaction-requests.ts'
import type { TransactionShard } from '../transaction-shard.ts'
import type { Marker, Participant, TransactionId } from '../transaction-types.ts'
import { participantKey } from '../transaction-types.ts'
import { SimClient } from './sim-client.ts'
import { type CoordinatorWorld, SimCoordinator } from './sim-coordinator.ts'
import { type ParticipantWorld, SimParticipant, type WriteResult } from './sim-participant.ts'
import type { SimProcess } from './sim-process.ts'
import { type RegisteredWorld, SimRegisteredClient } from './sim-registered-client.ts'
import { SimTransaction } from './sim-transaction.ts'
import { SimV1Client, type V1World, type V1Write } from './sim-v1-client.ts'

/** How long faults are injected. */
const FAULTY_MS = 20_000
/** How long the simulation continues after the faults have stopped. */
const HEALING_MS = 20_000
/** The part of `HEALING_MS` reserved for cleaning up after the clients have stopped. */
const CLOSING_MS = 8000
/** Messages that were sent during the faults may arrive this late. */
const DUPLICATE_DELAY_MS_MAX = 8000
/** The grace period after a transaction's timeout, and for delivering commit markers. */
const GRACE_MS = 2000
const TRANSACTIONAL_IDS = ['shared', 'own']
/** The client factories, one entry per client. */
const CLIENT_FACTORIES: readonly ((world: TransactionSimulation) => SimProcess)[] = [
  ...Array.from({ length: 4 }, () => (world: TransactionSimulation) => {
    return new SimClient(world, `user-${world.random.below(3)}`)
  }),
  ...Array.from({ length: 2 }, () => (world: TransactionSimulation) => {
    return new SimRegisteredClient(world, world.random.pick(TRANSACTIONAL_IDS))
  }),
  (world) => new SimV1Client(world, world.random.pick(TRANSACTIONAL_IDS)),
]
const CONFIG: TransactionConfig = {
  timeoutDefaultMs: 10_000,
  timeoutMaxMs: 900_000,
  producerExpiryMs: 15_000,
  registrationExpiryMs: 25_000,
  producerCountMax: 1000,
  // Low, so that epochs are exhausted frequently.
  producerEpochMax: 4,
}
const PARTICIPANTS: readonly Participant[] = [
  ...[0, 1, 2].map((partition) => ({ kind: 'partition', topicId: 'a'.repeat(32), partition }) as const),
  { kind: 'group', groupId: 'g' },
]

export class TransactionSimulation implements RegisteredWorld, V1World, CoordinatorWorld, ParticipantWorld {
  readonly timeline: Timeline = new Timeline()
  readonly random: Random
  readonly participants: readonly SimParticipant[]
  readonly #participantsByKey: ReadonlyMap<string, SimParticipant>
  readonly #coordinator: SimCoordinator
  /** By name. */
  readonly #transactions = new Map<string, SimTransaction>()
  /** In the order of {@link CLIENT_FACTORIES}. */
  #clients: SimProcess[] = []
  /** With a low limit, transactional ids are evicted. */
  readonly #isCrowded: boolean
  isFaulty = true
  isClosing = false

  constructor(seed: number) {
    this.random = new Random(seed)
    this.#isCrowded = seed % 5 === 4
    const producerCountMax = this.#isCrowded ? CLIENT_FACTORIES.length : CONFIG.producerCountMax
    this.#coordinator = new SimCoordinator({ ...CONFIG, producerCountMax }, this)
    this.participants = PARTICIPANTS.map((participant) => new SimParticipant(participant, this))
    this.#participantsByKey = new Map(this.participants.map((each) => [each.key, each]))
  }

  /**
   * Runs to the end, and throws at the first violation.
   * @returns the number of transactions.
   */
  run(): number {
    for (const clientIndex of CLIENT_FACTORIES.keys()) this.#startClient(clientIndex)
    this.#every(250, () => {
      this.#coordinator.tick()
      for (const participant of this.participants) participant.tick()
      this.#checkTimeLimits()
    })
    this.#every(300, () => this.isFaulty && this.#injectFaults())
    this.#runUntil(FAULTY_MS)
    this.isFaulty = false
    this.#runUntil(FAULTY_MS + HEALING_MS - CLOSING_MS)
    this.isClosing = true
    this.#runUntil(FAULTY_MS + HEALING_MS)
    this.#checkHealed()
    return this.#transactions.size
  }

  get nowMs(): number {
    return this.#coordinator.nowMs
  }

  isCommitted(transaction: TransactionId): boolean {
    return this.#coordinator.isCommitted(transaction)
  }

  onTransactionBegun(transaction: SimTransaction): void {
    const { name } = transaction
    invariant(!this.#transactions.has(name), () => `the id ${name} was issued twice`)
    this.#transactions.set(name, transaction)
  }

  init(request: InitRequest, onResponse: (response: readonly TransactionId[] | StratalogError) => void): void {
    this.#exchange(onResponse, (reply) => this.#coordinator.handle((shard, nowMs) => shard.init(request, nowMs), reply))
  }

  end(endRequest: EndRequest, onResponse: (response: EndResponse | StratalogError) => void): void {
    this.#exchange(onResponse, (reply) =>
      this.#coordinator.handle((shard, nowMs) => shard.end(endRequest, nowMs), reply),
    )
  }

  register(request: RegisterRequest, onResponse: (response: TransactionId | StratalogError) => void): void {
    this.#exchange<TransactionId | StratalogError>(onResponse, (reply) =>
      this.#coordinator.handle<TransactionId | StratalogError>(
        (shard, nowMs) => shard.registered.register(request, nowMs),
        reply,
      ),
    )
  }

  endRegistered(endRequest: RegisteredEndRequest, onResponse: (response: EndResponse | StratalogError) => void): void {
    this.#exchange(onResponse, (reply) =>
      this.#coordinator.handle((shard, nowMs) => shard.registered.end(endRequest, nowMs), reply),
    )
  }

  joinAndWrite(
    participant: SimParticipant,
    transaction: SimTransaction,
    transactionalId: string,
    onResponse: (response: WriteResult) => void,
  ): void {
    const joinRequest = { transactionalId, transaction: transaction.id, participants: [participant.participant] }
    this.#exchange(onResponse, (reply) =>
      this.#exchange<StratalogError | null>(
        (error) => {
          if (error === null) reply(participant.write(transaction))
          else reply(error.retriable ? 'busy' : 'fenced')
        },
        (joined) => this.#handle((shard, nowMs) => shard.registered.join(joinRequest, nowMs), joined),
      ),
    )
  }

  joinV1(
    joinRequest: AddParticipantsRequest,
    isAwaited: () => boolean,
    onResponse: (response: StratalogError | null) => void,
  ): void {
    this.#exchangeInOrder(isAwaited, onResponse, (reply) =>
      this.#handle((shard, nowMs) => shard.v1Clients.join(joinRequest, nowMs), reply),
    )
  }

  endV1(
    endRequest: RegisteredEndRequest,
    isAwaited: () => boolean,
    onResponse: (response: StratalogError | null) => void,
  ): void {
    this.#exchangeInOrder(isAwaited, onResponse, (reply) =>
      this.#handle((shard, nowMs) => shard.v1Clients.end(endRequest, nowMs), reply),
    )
  }

  writeV1(
    participant: SimParticipant,
    { transactionalId, transaction, timeoutMs }: V1Write,
    isAwaited: () => boolean,
    onResponse: (response: SimTransaction | WriteResult) => void,
  ): void {
    const translateRequest = { transactionalId, transaction, participant: participant.participant, baseSequence: 0 }
    this.#exchangeInOrder(isAwaited, onResponse, (reply) =>
      this.#exchange<Translation | StratalogError>(
        (translation) => {
          if (translation instanceof StratalogError) {
            reply(translation.retriable ? 'busy' : 'fenced')
            return
          }
          const written = this.#transactionOf(translation.transaction, timeoutMs)
          const response = participant.write(written)
          reply(response === 'written' ? written : response)
        },
        (translated) =>
          this.#coordinator.handle<Translation | StratalogError>(
            (shard, nowMs) => shard.v1Clients.translate(translateRequest, nowMs),
            translated,
          ),
      ),
    )
  }

  #handle(
    request: (shard: TransactionShard, nowMs: number) => Result<StratalogError | null>,
    onResponse: (response: StratalogError | null) => void,
  ): void {
    this.#coordinator.handle<StratalogError | null>(request, onResponse)
  }

  /** Finds or creates the transaction with this id, for a pre-KIP-890 client, which does not know the id itself. */
  #transactionOf(id: TransactionId, timeoutMs: number): SimTransaction {
    const transaction = new SimTransaction(id, timeoutMs)
    const known = this.#transactions.get(transaction.name)
    if (known !== undefined) return known
    this.onTransactionBegun(transaction)
    return transaction
  }

  write(participant: SimParticipant, transaction: SimTransaction, onResponse: (response: WriteResult) => void): void {
    this.#exchange(onResponse, (reply) => reply(participant.write(transaction)))
  }

  queryOutcome(query: OutcomeQuery, onResponse: (verdict: Verdict) => void): void {
    this.#exchange<Verdict | StratalogError>(
      (verdict) => {
        if (!(verdict instanceof StratalogError)) onResponse(verdict)
      },
      (reply) => this.#coordinator.handle((shard, nowMs) => shard.queryOutcome(query, nowMs), reply),
    )
  }

  deliver(marker: Marker, confirm: () => void): void {
    this.#exchange(confirm, (reply) => {
      this.#participantsByKey.get(participantKey(marker.participant))!.end(marker)
      reply(undefined)
    })
  }

  #exchange<Response>(
    onResponse: (response: Response) => void,
    request: (reply: (response: Response) => void) => void,
  ): void {
    this.#send(() => request((response) => this.#send(() => onResponse(response))))
  }

  /**
   * Sends a request and its response as over one connection. Messages in flight are dropped when the client gives up,
   * so nothing arrives late or twice.
   */
  #exchangeInOrder<Response>(
    isAwaited: () => boolean,
    onResponse: (response: Response) => void,
    request: (reply: (response: Response) => void) => void,
  ): void {
    const { random, timeline, isFaulty } = this
    const latencyMs = random.between(1, 10)
    if (isFaulty && random.chance(0.1)) return
    timeline.after(latencyMs, () => {
      if (isAwaited()) request((response) => timeline.after(latencyMs, () => isAwaited() && onResponse(response)))
    })
  }

  #send(arrive: () => void): void {
    const { random, timeline, isFaulty } = this
    if (!isFaulty) {
      timeline.after(random.between(1, 5), arrive)
      return
    }
    if (random.chance(0.05)) return
    timeline.after(random.chance(0.05) ? random.below(2000) : random.between(1, 10), arrive)
    if (random.chance(0.1)) timeline.after(random.below(DUPLICATE_DELAY_MS_MAX), arrive)
  }

  #injectFaults(): void {
    const { random } = this
    if (random.chance(0.2)) this.#coordinator.failOver()
    if (random.chance(0.1)) {
      const clientIndex = random.below(CLIENT_FACTORIES.length)
      this.#clients[clientIndex]!.crash()
      this.#startClient(clientIndex)
    }
    if (random.chance(0.1)) this.#abortAny()
    if (this.#isCrowded) for (let count = random.below(5); count > 0; count--) this.#registerUnusedId()
  }

  /** A client registers an id that it never uses, which evicts another. */
  #registerUnusedId(): void {
    const transactionalId = `unused-${this.random.below(1000)}`
    this.register({ transactionalId, principal: 'user-0', timeoutMs: 1000, known: null }, () => undefined)
  }

  /** An operator aborts an arbitrary open transaction. */
  #abortAny(): void {
    const transaction = this.random.pick(this.#clients).transaction
    if (transaction === null) return
    this.#exchange(
      () => undefined,
      (reply) => this.#coordinator.handle((shard) => shard.abort(transaction.id), reply),
    )
  }

  #startClient(clientIndex: number): void {
    const client = CLIENT_FACTORIES[clientIndex]!(this)
    this.#clients[clientIndex] = client
    client.begin()
  }

  #checkTimeLimits(): void {
    const faultsEndedAtMs = this.nowMs - this.timeline.now + FAULTY_MS
    if (this.nowMs < faultsEndedAtMs + GRACE_MS) return
    for (const participant of this.participants) participant.checkOpen(faultsEndedAtMs, GRACE_MS)
    for (const { transaction, state, ageMs } of this.#coordinator.list()) {
      const { producerId, producerEpoch } = transaction
      const isWithinGrace = state === 'open' || Math.min(ageMs, this.nowMs - faultsEndedAtMs) <= GRACE_MS
      invariant(isWithinGrace, () => `the commit of ${producerId}@${producerEpoch} is not confirmed for ${ageMs} ms`)
    }
  }

  #checkHealed(): void {
    for (const { transaction } of this.#clients)
      invariant(transaction === null, () => `${transaction!.name} does not end`)
    for (const transaction of this.#transactions.values()) transaction.checkComplete()
    this.#coordinator.checkAll()
  }

  #every(intervalMs: number, step: () => void): void {
    this.timeline.after(intervalMs, () => {
      step()
      this.#every(intervalMs, step)
    })
  }

  #runUntil(endMs: number): void {
    while (this.timeline.now < endMs) this.timeline.step()
  }
}
