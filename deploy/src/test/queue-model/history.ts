/**
 * The state of one history (a random sequence of queue operations) in a model-based test: a real broker, the clients of
 * its queue, and the model that they must agree with.
 */
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { type Client, createClient, SILENT_LOGGER } from '@stratalog/client'
import { createQueue, type Job, type Queue } from '@stratalog/consumer'
import { type TestRandom, testRandom } from '@stratalog/test-support'
import { type Entry, type JobSpec, QUEUE, QueueModel } from './model.ts'

export const DAY_MS = 24 * 3_600_000
export const GROUPS: readonly string[] = [QUEUE, 'audit']
/** The deadline for expected events. It is generous, because only a failing history reaches it. */
export const DEADLINE_MS = 20_000

const SETTINGS = { 'retention.check.ms': 100, 'offsets.topic.partitions': 2, 'shutdown.grace.ms': 0 }

/** Possible bindings of the group `audit`, each with a predicate that matches the same jobs in the model. */
const BINDINGS: readonly [Parameters<Queue['setBindings']>[0], (spec: JobSpec) => boolean][] = [
  [[], () => true],
  [[], () => true],
  [[{ key: 'eu.#' }], ({ key }) => key?.startsWith('eu.') ?? false],
  [[{ key: '*.b' }, { headers: { region: 'north' } }], ({ key, region }) => key === 'eu.b' || region === 'north'],
]

/** A job in flight, with the dedicated worker that holds it and its entry in the model. */
export interface HeldJob {
  readonly newWorker: Queue<string>
  readonly job: Job<string>
  readonly entry: Entry
}

export class History implements AsyncDisposable {
  readonly broker: TestBroker
  readonly client: Client
  readonly random: TestRandom
  /** The steps so far, for the report of a failure. */
  readonly log: string[] = []
  model!: QueueModel
  heldJobs: HeldJob[] = []
  partitionCount = 0
  passedDays = 0
  /** One queue client per group. The clients stay open when the queue is deleted and re-created. */
  readonly #queues: ReadonlyMap<string, Queue<string>>
  #valueCount = 0

  private constructor(broker: TestBroker, seed: number) {
    this.broker = broker
    this.client = this.connect()
    this.random = testRandom('queue model', seed)
    this.#queues = new Map(GROUPS.map((group) => [group, this.newWorker(group)]))
  }

  static async start(seed: number): Promise<History> {
    return new History(await startTestBroker({ settings: SETTINGS }), seed)
  }

  connect(): Client {
    return createClient({ bootstrap: this.broker.bootstrap, logger: SILENT_LOGGER })
  }

  queue(group: string = QUEUE): Queue<string> {
    return this.#queues.get(group)!
  }

  newWorker(group: string, client: Client = this.client): Queue<string> {
    return createQueue<string>(client, QUEUE, { group })
  }

  /** Creates the queue with random options, in one of the ways in which its topic can come to exist. */
  async create(): Promise<void> {
    const [isKeyOrdered, hasPriorities] = [this.chance(0.5), this.chance(0.4)]
    // A topic that has had a record cannot get priorities.
    const origin = this.pick(['options', 'topic', hasPriorities ? 'topic' : 'topic with a record', 'another client'])
    const attemptsMax = this.pick([2, 3, 5])
    const [bindings, matches] = this.pick(BINDINGS)
    this.partitionCount = hasPriorities ? 3 : this.pick([1, 1, 2])
    this.log.push(`create ${JSON.stringify({ origin, isKeyOrdered, hasPriorities, attemptsMax, bindings })}`)
    const partitions = hasPriorities ? {} : { partitionCount: this.partitionCount }
    if (origin === 'another client') await this.#initializeWithWorker(partitions)
    else if (origin !== 'options') await this.#createTopic(partitions.partitionCount ?? 1, origin !== 'topic')
    await this.#initializeWithWorker({ ...partitions, priorities: hasPriorities, order: isKeyOrdered ? 'key' : 'fifo' })
    await this.client.admin.alterTopicConfig(QUEUE, { set: { 'queue.attempts': String(attemptsMax) } })
    await this.queue('audit').setBindings(bindings)
    if (this.chance(0.3)) await this.queue().setRateLimit({ max: 5, periodMs: 10 })
    for (const group of GROUPS) await this.queue(group).purge()
    const matchers = new Map([
      [QUEUE, () => true],
      ['audit', matches],
    ])
    this.model = new QueueModel({ isKeyOrdered, hasPriorities, attemptsMax, bindings: matchers })
  }

  async #createTopic(partitionCount: number, hasRecord: boolean): Promise<void> {
    const { admin } = this.client
    await admin.createTopic({ name: QUEUE, partitionCount })
    if (hasRecord)
      await admin.produceRecords({ topic: QUEUE, partition: 0, records: [{ value: Buffer.from('"old"') }] })
  }

  /** Runs a worker briefly before the first job is put, which creates the queue with `options`. */
  async #initializeWithWorker(options: Parameters<typeof createQueue<string>>[2]): Promise<void> {
    await using worker = createQueue<string>(this.client, QUEUE, options)
    await (await worker.take({ waitMs: 0 }))?.done()
  }

  nextValue(): string {
    return `job-${this.#valueCount++}`
  }

  chance(probability: number): boolean {
    return this.random.fraction() < probability
  }

  pick<const Item>(items: readonly Item[]): Item {
    return items[this.random.integer(0, items.length)]!
  }

  /** Closes the workers that hold jobs, without an acknowledgement. */
  async abandonHeldJobs(): Promise<void> {
    await Promise.all(this.heldJobs.splice(0).map(({ newWorker }) => newWorker.close({ timeoutMs: 0 })))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.abandonHeldJobs()
    await Promise.all([...this.#queues.values()].map((queue) => queue.close({ timeoutMs: 0 })))
    await this.client.close()
    await this.broker.close({ timeoutMs: 0 })
  }
}
