/**
 * The schema registry's part of a simulation run. Clients register, read and delete schemas through random brokers,
 * without waiting for each other. Meanwhile days pass on all clocks, so that the registry's topic is compacted.
 */
import { iterateBatches } from '@stratalog/proto/records'
import { COMPATIBILITY_LEVELS, loadFormat, type SchemaDefinition } from '@stratalog/registry'
import type { Random } from 'raft-ts/testing'
import { SCHEMAS_TOPIC } from '../../../metadata/schemas-topic.ts'
import { batchesFrom } from '../compacted-ledger.ts'
import { groupOf, type Observer } from '../observer.ts'
import type { SimCluster } from '../sim-cluster.ts'
import { randomSchema, SHARED_SUBJECT, sharedSchema } from './sample-schemas.ts'
import { SchemaHistory } from './schema-history.ts'
import { SchemaCoverage, type SchemaSimOptions } from './schema-options.ts'
import { SchemaRequests } from './schema-requests.ts'

const SUBJECTS = ['orders', 'orders', 'payments', 'users']
const DAY_MS = 24 * 3_600_000
/** The virtual time after which all dates move ahead by a day. */
const DAY_EVERY_MS = 2500
const RETRY_MS = 200
/** Time limit for the final requests to the healed cluster. */
const FINISH_MS_MAX = 60_000

export class SchemaRun {
  readonly coverage: SchemaCoverage = new SchemaCoverage()
  readonly #cluster: SimCluster
  readonly #options: SchemaSimOptions
  readonly #random: Random
  readonly #history: SchemaHistory
  readonly #requests: SchemaRequests
  /** The schemas that clients have sent, except those of the shared subject. */
  readonly #sent: SchemaDefinition[] = []
  /** The Raft group of the registry's partition; empty until the topic exists. */
  #group = ''
  #serial = 0
  #lastId = 0
  #sharedVersion: number | null = null
  #isRunning = false

  private constructor(cluster: SimCluster, observer: Observer, options: SchemaSimOptions) {
    this.#cluster = cluster
    this.#options = options
    this.#random = cluster.world.random(141)
    this.#history = new SchemaHistory(() => observer.compactedLedgerOf(this.#group)?.batches ?? [])
    this.#requests = new SchemaRequests(cluster, this.#history, this.coverage)
    observer.compactedTopics.add(SCHEMAS_TOPIC)
    observer.onReplicaWatched = (partition) => {
      if (partition.topic === SCHEMAS_TOPIC) this.#group = groupOf(partition)
    }
  }

  /** Must be called before the brokers start. */
  static async create(cluster: SimCluster, observer: Observer, options: SchemaSimOptions): Promise<SchemaRun> {
    const run = new SchemaRun(cluster, observer, options)
    const parseAvro = await loadFormat('AVRO')
    cluster.schemas = { options, coverage: run.coverage, random: cluster.world.random(143), parseAvro }
    return run
  }

  start(): void {
    const { brokers } = this.#cluster
    this.#isRunning = true
    this.#repeat(2 * this.#options.requestEveryMs, () => void this.#sendRandomRequest())
    this.#repeat(2 * DAY_EVERY_MS, () => {
      for (const { clock } of brokers.values()) clock.shift(DAY_MS)
    })
  }

  stop(): void {
    this.#isRunning = false
  }

  /** Uses every broker of the healed cluster once more, and then checks the history. */
  async finish(): Promise<void> {
    const { world, options } = this.#cluster
    const deadlineMs = world.now + FINISH_MS_MAX
    let isDone = false
    void this.#useEveryBroker().then(() => {
      isDone = true
    })
    await world.run(() => isDone || world.now > deadlineMs)
    // A disaster loses batches on which responses were based.
    if (!options.hasDisaster) world.check(() => this.#history.check())
    if (!isDone) world.violate('progress-after-healing', 'the schema registry does not serve every broker')
    this.#countCompactedBatches()
  }

  #repeat(delayMsMax: number, action: () => void): void {
    this.#cluster.world.after(this.#random.between(1, delayMsMax), () => {
      if (!this.#isRunning) return
      action()
      this.#repeat(delayMsMax, action)
    })
  }

  async #sendRandomRequest(): Promise<unknown> {
    const random = this.#random
    const requests = this.#requests
    const subject = random.chance(0.15) ? SHARED_SUBJECT : random.pick(SUBJECTS)
    const choice = random.below(100)
    if (choice < 45) return await this.#registerConcurrently(subject)
    if (choice < 62) return await this.#deleteFrom(subject)
    if (choice < 70) {
      return await requests.setLevel(this.#anyBroker(), random.pick([subject, null]), random.pick(COMPATIBILITY_LEVELS))
    }
    if (choice < 80) return await requests.readCopy(this.#anyBroker())
    // Some of these ids are being issued, or will never be.
    return await requests.readSchema(this.#anyBroker(), Math.max(1, this.#lastId + random.between(-6, 2)))
  }

  /** Registers a new or earlier schema through one to three brokers. Each id is then read, as a consumer would. */
  async #registerConcurrently(subject: string): Promise<void> {
    const random = this.#random
    const isShared = subject === SHARED_SUBJECT
    const definition = isShared ? sharedSchema(++this.#serial) : this.#nextSchema()
    const register = async (): Promise<void> => {
      const target = isShared || random.chance(0.8) ? subject : random.pick(SUBJECTS)
      const registered = await this.#requests.register(this.#anyBroker(), target, definition)
      if (registered === null) return
      if (isShared) this.#sharedVersion = registered.version
      this.#lastId = Math.max(this.#lastId, registered.id)
      await this.#requests.readSchema(this.#anyBroker(), registered.id)
    }
    await Promise.all(Array.from({ length: random.pick([1, 1, 1, 2, 3]) }, register))
  }

  #nextSchema(): SchemaDefinition {
    const random = this.#random
    if (this.#sent.length > 0 && random.chance(0.15)) return random.pick(this.#sent)
    this.#sent.push(randomSchema(random, ++this.#serial, random.chance(0.3) ? this.#sharedVersion : null))
    return this.#sent.at(-1)!
  }

  /** Deletes the subject or one of its versions, and usually repeats that permanently. */
  async #deleteFrom(subject: string): Promise<void> {
    const random = this.#random
    const versions = await this.#requests.readVersions(this.#anyBroker(), subject)
    if (versions === null) return
    const version = random.pick([null, versions.at(-1)!, random.pick(versions)])
    const deleted = await this.#requests.delete(this.#anyBroker(), subject, version, false)
    if (deleted !== null && random.chance(0.7)) await this.#requests.delete(this.#anyBroker(), subject, version, true)
  }

  async #useEveryBroker(): Promise<void> {
    const requests = this.#requests
    const brokerIds = [...this.#cluster.brokers.keys()]
    for (const writerId of brokerIds) {
      const definition = sharedSchema(++this.#serial)
      const { id } = await this.#retry(() => requests.register(writerId, 'final', definition))
      for (const readerId of brokerIds) await this.#retry(() => requests.readSchema(readerId, id))
    }
    for (const brokerId of brokerIds) await this.#retry(() => requests.readCopy(brokerId))
  }

  async #retry<Result>(send: () => Promise<Result | null>): Promise<Result> {
    for (;;) {
      const result = await send()
      if (result !== null) return result
      await new Promise<void>((resolve) => this.#cluster.world.after(RETRY_MS, resolve))
    }
  }

  #anyBroker(): number {
    return this.#random.between(1, this.#cluster.options.brokerCount)
  }

  #countCompactedBatches(): void {
    for (const broker of this.#cluster.brokers.values()) {
      if (!broker.holds(this.#group)) continue
      for (const { header } of iterateBatches(
        batchesFrom(broker.disk.fileSystem, broker.directoryOf(this.#group)!, 0),
      )) {
        if (!header.control && header.recordCount <= header.lastOffset - header.baseOffset)
          this.coverage.compactedBatches++
      }
    }
  }
}
