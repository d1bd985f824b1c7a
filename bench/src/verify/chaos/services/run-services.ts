/**
 * The scenario `services`: processes that read customer orders and write results are killed repeatedly, soon after they
 * have begun to work. Each order must have its results exactly once.
 *
 * ```
 * orders flow ─> a process works ─> kill -9 ─> restart ... ─> all orders are processed ─> results are read
 * ```
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { seededRandom } from '@stratalog/broker/testing'
import { createConsumer, isStratalogError } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { partitionsOf } from '../broker/cluster-health.ts'
import { FaultRun, type FaultRunOptions, type FaultRunReport } from '../fault-run.ts'
import { GroupMember } from '../groups/members.ts'
import { ResultChecker, type ResultVerdict } from './result-checker.ts'
import type { ResultValue } from './serve-orders.ts'

export interface ServiceRunOptions extends Pick<FaultRunOptions, 'seed' | 'brokerCount' | 'directory' | 'log'> {
  /** Number of concurrent service processes. */
  readonly serviceCount: number
  readonly killCount: number
  readonly sessionTimeoutMs: number
  /** Orders per second. */
  readonly rate: number
}

export interface ServiceReport extends FaultRunReport {
  readonly verdict: ResultVerdict
  readonly killCount: number
  readonly orderCount: number
}

const GROUP = 'services'
const ORDERS_TOPIC = 'orders'
const RESULT_TOPICS = ['invoices', 'ledger'] as const
const PARTITION_COUNT = 6
const KEY_COUNT = 100
const PRODUCE_INTERVAL_MS = 50
/**
 * Maximum time from a process's first record until it is killed. Some processes are killed before their first
 * transaction has ended, others after a few transactions.
 */
const LIFE_MS_MAX = 1200
/** Time without progress that counts as stuck, even on a slow machine. */
const STUCK_MS = 60_000
const POLL_INTERVAL_MS = 200
const LOG_EVERY_KILLS = 20

/** Runs the scenario. Throws if the run cannot be set up or executed. */
export async function runServices(options: ServiceRunOptions): Promise<ServiceReport> {
  const runOptions = {
    ...options,
    faultCount: options.killCount,
    durationMs: Number.POSITIVE_INFINITY,
    faults: null,
    isFixedOrder: false,
    healthTimeoutMs: STUCK_MS,
  }
  const settings = { 'group.min.session.timeout.ms': String(options.sessionTimeoutMs) }
  const partitions = [ORDERS_TOPIC, ...RESULT_TOPICS].flatMap((topic) => partitionsOf(topic, PARTITION_COUNT))
  await using run = await FaultRun.start(runOptions, partitions, { hasProxy: false, settings })
  return await new ServiceRun(options, run).run()
}

class ServiceRun {
  readonly #options: ServiceRunOptions
  readonly #run: FaultRun
  readonly #stopProducing = new AbortController()
  #orderCount = 0
  #killCount = 0
  /** Number of kills that have happened or are about to. */
  #plannedKillCount = 0

  constructor(options: ServiceRunOptions, run: FaultRun) {
    this.#options = options
    this.#run = run
  }

  async run(): Promise<ServiceReport> {
    const run = this.#run
    const { brokerCount, serviceCount, seed } = this.#options
    const { admin } = run.cluster.client
    for (const name of [ORDERS_TOPIC, ...RESULT_TOPICS]) {
      const replicationFactor = Math.min(3, brokerCount)
      await admin.createTopic({ name, partitionCount: PARTITION_COUNT, replicationFactor }, { timeoutMs: 30_000 })
    }
    await run.waitForClusterRecovery('the start')
    const producing = run.runAndRecordFailure('writing orders', () => this.#produceOrders())
    const services = Array.from({ length: serviceCount }, (_, index) => this.#createService(`service-${index + 1}`))
    await Promise.all(services.map((service, index) => this.#killRepeatedly(service, seededRandom(seed + index))))
    run.log(`${this.#orderCount} orders; the last processes serve what is left`)
    this.#stopProducing.abort()
    await producing
    await Promise.all(services.map((service) => service.start()))
    await this.#waitUntilAllServed()
    for (const service of services) await run.runAndRecordFailure(`stopping ${service.name}`, () => service.stop())
    const checker = new ResultChecker(RESULT_TOPICS)
    await run.runAndRecordFailure('reading the results', () => this.#readResults(checker))
    const verdict = checker.finish(this.#orderCount)
    await run.stopCluster()
    return { ...run.report(verdict.valid), verdict, killCount: this.#killCount, orderCount: this.#orderCount }
  }

  async #produceOrders(): Promise<void> {
    const { cluster } = this.#run
    await using producer = createProducer({ bootstrap: cluster.bootstrap, clientId: 'orders' })
    const startedMs = performance.now()
    while (!this.#stopProducing.signal.aborted) {
      const dueOrderCount = Math.floor(((performance.now() - startedMs) * this.#options.rate) / 1000)
      const count = dueOrderCount - this.#orderCount
      const orders = Array.from({ length: count }, (_, index) => {
        const order = this.#orderCount + index
        return { topic: ORDERS_TOPIC, key: `customer-${order % KEY_COUNT}`, value: String(order) }
      })
      if (count > 0) await producer.sendBatch(orders)
      this.#orderCount += count
      await sleep(PRODUCE_INTERVAL_MS)
    }
  }

  /** Starts and kills a service in a loop, until the total number of kills is reached or a problem is reported. */
  async #killRepeatedly(service: GroupMember, random: () => number): Promise<void> {
    while (this.#plannedKillCount < this.#options.killCount && this.#run.problems.length === 0) {
      this.#plannedKillCount++
      await service.start()
      const isWorking = await Promise.race([
        service.waitForFirstRecord().then(() => true),
        sleep(STUCK_MS, false, { ref: false }),
      ])
      if (!isWorking) this.#run.problems.push(`${service.name} received no order for ${STUCK_MS} ms`)
      await sleep(random() * LIFE_MS_MAX)
      await service.kill()
      this.#killCount++
      if (this.#killCount % LOG_EVERY_KILLS === 0) this.#run.log(`killed ${this.#killCount} times`)
    }
  }

  #createService(name: string): GroupMember {
    const { directory, sessionTimeoutMs } = this.#options
    const { cluster, problems } = this.#run
    return new GroupMember({
      directory,
      history: { append: () => {} },
      job: {
        kind: 'serve-orders',
        bootstrap: cluster.bootstrap,
        name,
        group: GROUP,
        orders: ORDERS_TOPIC,
        results: RESULT_TOPICS,
        sessionTimeoutMs,
      },
      onUnexpectedExit: (message) => problems.push(message),
    })
  }

  async #waitUntilAllServed(): Promise<void> {
    const { admin } = this.#run.cluster.client
    let progress = { lag: '', atMs: performance.now() }
    for (;;) {
      try {
        const { partitions } = await admin.describeGroup(GROUP)
        const behind = partitions.filter(({ lagRecords }) => lagRecords !== 0)
        if (partitions.length === PARTITION_COUNT && behind.length === 0) return
        const lag = behind.map(({ partition, lagRecords }) => `${partition}: ${lagRecords}`).join('; ')
        if (lag !== progress.lag) progress = { lag, atMs: performance.now() }
      } catch (error) {
        if (!isStratalogError(error)) throw error
      }
      if (performance.now() - progress.atMs > STUCK_MS) {
        this.#run.problems.push(`nothing was served for ${STUCK_MS} ms; orders left by partition: ${progress.lag}`)
        return
      }
      await sleep(POLL_INTERVAL_MS)
    }
  }

  /**
   * Writes a sentinel record to each partition, and reads up to it. Reading to the last stable offset is not enough,
   * because a killed process may have left an open transaction, which blocks readers until the cluster aborts it.
   */
  async #readResults(checker: ResultChecker): Promise<void> {
    const { cluster } = this.#run
    await using producer = createProducer({ bootstrap: cluster.bootstrap, clientId: 'ends' })
    const partitions = RESULT_TOPICS.flatMap((topic) => partitionsOf(topic, PARTITION_COUNT))
    const sentinels = partitions.map((partition) => ({ ...partition, key: null, value: 'end' }))
    await producer.sendBatch(sentinels)
    await using consumer = createConsumer({ bootstrap: cluster.bootstrap, clientId: 'results' })
    const signal = AbortSignal.timeout(STUCK_MS)
    const results = await consumer.assign({ topics: [...RESULT_TOPICS], from: 'earliest' }, { signal })
    let remainingSentinelCount = sentinels.length
    for await (const { topic, key, value } of results) {
      if (key !== null) checker.add({ topic, key: String(key), ...(JSON.parse(String(value)) as ResultValue) })
      else if (--remainingSentinelCount === 0) return
    }
  }
}
