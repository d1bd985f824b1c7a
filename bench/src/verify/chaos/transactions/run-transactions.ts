/**
 * The chaos scenario `transactions`. Writers write to several partitions atomically. Copiers copy records between
 * topics and commit their offsets in the same transaction. Meanwhile clients and brokers are killed, paused and
 * disconnected. At the end, all partitions are read, and the histories (each client's recorded events) are checked.
 *
 * ```
 *  fault ─> heal ─> a transaction over all partitions is committed, none stays open ─> next fault ...
 *        ─> writers end ─> copying continues ─> copiers end ─> two last transactions ─> final reads ─> check
 * ```
 */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { seededRandom } from '@stratalog/broker/testing'
import { formatAddress, isStratalogError } from '@stratalog/client'
import { createProducer, type Producer, type Transaction } from '@stratalog/producer'
import { TransactionsService } from '@stratalog/proto'
import { programCommand } from '../../../perf/competitors/kafka/client-programs.ts'
import type { Verdict } from '../../history/index.ts'
import type { FaultGaps } from '../../history/unavailability.ts'
import type { ChaosBroker } from '../broker/chaos-broker.ts'
import { partitionsOf } from '../broker/cluster-health.ts'
import { FaultRun, type FaultRunOptions, type FaultRunReport } from '../fault-run.ts'
import { GroupMember } from '../groups/members.ts'
import type { LibraryName } from '../libraries/client-library.ts'
import { CLOCK_FAULTS } from '../nemesis/clock-faults.ts'
import { FakeClocks } from '../nemesis/fake-clocks.ts'
import { pick } from '../nemesis/fault.ts'
import { checkFaultNames } from '../nemesis/faults.ts'
import { checkHistories } from '../verify/check-histories.ts'
import type { ClientProcess } from '../workload/client-process.ts'
import { HistoryFile } from '../workload/history-file.ts'
import type { CopyRecordsWorkload, RunPartition, SendTransactionsWorkload } from '../workload/job.ts'
import { awaitCommitted } from './committed-count.ts'
import { type TransactionFaultContext, transactionFaults } from './transaction-faults.ts'
import { TRANSACTION_TIMEOUT_MS, TransactionLane } from './transaction-lane.ts'

export interface TransactionRunOptions extends FaultRunOptions {
  readonly writerCount: number
  /** Number of concurrent transactions per writer. */
  readonly laneCount: number
  /** Mean pause between the transactions of each concurrent loop, ms. */
  readonly pauseMs: number
  /** Number of members in each of the two copier groups. */
  readonly copierCount: number
  readonly sessionTimeoutMs: number
  /** Client libraries, assigned to the client processes in rotation. */
  readonly libraries: readonly LibraryName[]
  /** After the last fault, the clients continue until this many transactions are committed. */
  readonly committedCountMin?: number
}

export interface TransactionReport extends FaultRunReport {
  readonly verdict: Verdict
  readonly faults: readonly FaultGaps[]
}

type GeneratedFields = 'bootstrap' | 'historyPath' | 'startCount' | 'name' | 'client' | 'partitions'
type ClientSpec = Omit<SendTransactionsWorkload, GeneratedFields> | Omit<CopyRecordsWorkload, GeneratedFields>

const TOPICS = ['alpha', 'beta'] as const
const PARTITION_COUNT = 3
/** All partitions, each with the number that identifies it in the history. */
const PARTITIONS: readonly RunPartition[] = TOPICS.flatMap((topic) => partitionsOf(topic, PARTITION_COUNT)).map(
  (each, number) => ({ number, ...each }),
)
/** Each group copies what the other has written. The second copies only a quarter, so that the copying dies out. */
const COPIER_GROUPS = [
  { group: 'alpha-to-beta', from: 'alpha', to: 'beta', share: 1 },
  { group: 'beta-to-alpha', from: 'beta', to: 'alpha', share: 0.25 },
] as const
/** The numbers that identify the readers in the history. */
const READERS = [1, 2]
const FINAL_READER = 9
/** The age at which an abandoned transaction must have been aborted by the cluster. */
const OVERDUE_MS = TRANSACTION_TIMEOUT_MS + 2000
/** Timeout of a probe: a transaction that the run itself commits while there is no fault. */
const PROBE_TIMEOUT_MS = 30_000
const PROBE_VALUE_BYTES = 64
const POLL_INTERVAL_MS = 200
/** Time without progress that counts as stuck, even on a slow machine. */
const STUCK_MS = 30_000
/** Time without progress after which a client counts as stuck. It allows for the start of a Java program. */
const CLIENT_STUCK_MS = 60_000

/** Runs the scenario. Throws if the run cannot be set up or executed. */
export async function runTransactions(options: TransactionRunOptions): Promise<TransactionReport> {
  const { sessionTimeoutMs, brokerCount, libraries, directory } = options
  // Compile the Java program once, before all clients need it.
  if (libraries.includes('java')) await programCommand('java', 'transactions')
  const names = faultNames(options)
  const clocks = names.some((name) => name in CLOCK_FAULTS) ? FakeClocks.find(join(directory, 'clocks')) : null
  const settings = { 'group.min.session.timeout.ms': String(sessionTimeoutMs) }
  const cluster = { hasProxy: brokerCount > 1, settings, environmentFor: clockEnvironmentFactory(clocks) }
  await using run = await FaultRun.start(options, PARTITIONS, cluster)
  await using transactionRun = new TransactionRun(options, run, names, clocks)
  return await transactionRun.run()
}

function clockEnvironmentFactory(clocks: FakeClocks | null): (name: string) => Readonly<Record<string, string>> {
  return (name) => clocks?.environmentFor(name) ?? {}
}

/** Returns the faults to inject. Throws on an unknown name, or if a named clock fault needs a missing libfaketime. */
function faultNames({
  sessionTimeoutMs,
  brokerCount,
  faults,
  directory,
  log,
}: TransactionRunOptions): readonly string[] {
  const kinds = transactionFaults(sessionTimeoutMs)
  checkFaultNames(faults ?? [], Object.keys(kinds), (name) => name in kinds)
  const names = faults ?? Object.keys(kinds).filter((name) => (kinds[name]!.brokersMin ?? 1) <= brokerCount)
  if (!names.some((name) => name in CLOCK_FAULTS) || FakeClocks.find(directory) !== null) return names
  const text = 'libfaketime is not installed (Debian: apt-get install faketime)'
  if (faults !== null) throw new Error(`clocks cannot be set: ${text}`)
  log(`NO CLOCK FAULTS: ${text}`)
  return names.filter((name) => !(name in CLOCK_FAULTS))
}

class TransactionRun implements AsyncDisposable {
  readonly #options: TransactionRunOptions
  readonly #run: FaultRun
  readonly #history: HistoryFile
  readonly #random: () => number
  readonly #producer: Producer
  /** Runs the probe transactions one after another, and records them in the history. */
  readonly #lane: TransactionLane<Transaction>
  readonly #writers: readonly GroupMember[]
  readonly #copiers: readonly GroupMember[]
  readonly #faultNames: readonly string[]
  readonly #clocks: FakeClocks | null
  #coordinator: ChaosBroker

  constructor(options: TransactionRunOptions, run: FaultRun, names: readonly string[], clocks: FakeClocks | null) {
    const { writerCount, laneCount, pauseMs, copierCount, sessionTimeoutMs, seed, libraries } = options
    const libraryOf = (turn: number): LibraryName => libraries[turn % libraries.length]!
    this.#options = options
    this.#run = run
    this.#faultNames = names
    this.#clocks = clocks
    this.#history = new HistoryFile(run.historyPath('run'))
    this.#random = seededRandom(seed ^ 0x7a5)
    this.#producer = createProducer(run.cluster.client, { deliveryTimeoutMs: PROBE_TIMEOUT_MS })
    this.#lane = new TransactionLane({
      producer: this.#producer,
      number: 0,
      history: this.#history,
      pause: null,
      signal: AbortSignal.abort(),
    })
    this.#writers = Array.from({ length: writerCount }, (_, index) => {
      // Every second writer times out early, and then has to query the outcome.
      const deliveryTimeoutMs = index % 2 === 0 ? 120_000 : 3000
      const library = libraryOf(index)
      const job = { kind: 'send-transactions', library, laneCount, pauseMs, deliveryTimeoutMs } as const
      return this.#createClient('writer', index, job)
    })
    this.#copiers = Array.from({ length: copierCount * COPIER_GROUPS.length }, (_, index) => {
      const copy = COPIER_GROUPS[index % COPIER_GROUPS.length]!
      // Shift the rotation so that each group has members of all libraries.
      const rotatedLibrary = libraryOf(index + Math.floor(index / COPIER_GROUPS.length))
      // librdkafka hangs if the group's coordinator fails while a transaction commits offsets: see
      // kafka_transactions.py.
      const library = rotatedLibrary === 'librdkafka' ? 'stratalog' : rotatedLibrary
      return this.#createClient('copier', writerCount + index, {
        kind: 'copy-records',
        library,
        ...copy,
        sessionTimeoutMs,
      })
    })
    this.#coordinator = run.cluster.brokers[0]!
  }

  async run(): Promise<TransactionReport> {
    const run = this.#run
    const { brokerCount, sessionTimeoutMs } = this.#options
    await this.#findCoordinator()
    const replicationFactor = Math.min(3, brokerCount)
    for (const name of TOPICS) {
      const topic = { name, partitionCount: PARTITION_COUNT, replicationFactor }
      await run.cluster.client.admin.createTopic(topic, { timeoutMs: 30_000 })
    }
    await this.#recoverAndProbe('the start')
    const members = [...this.#writers, ...this.#copiers]
    await Promise.all(members.map((member) => member.start()))
    const reader = await run.startClient('reader', {
      kind: 'consume',
      library: this.#options.libraries.at(-1)!,
      partitions: PARTITIONS,
      consumers: READERS,
    })
    await run.injectFaults<TransactionFaultContext>({
      names: this.#faultNames,
      kinds: transactionFaults(sessionTimeoutMs),
      contextOf: (context) => {
        return { ...context, members, coordinator: () => this.#coordinator, clocks: this.#clocks }
      },
      waitForRecovery: (precedingEvent) => this.#recoverAndProbe(precedingEvent),
      history: this.#history,
    })
    await run.cluster.heal()
    for (const member of members) {
      member.resume()
      await member.start()
    }
    await this.#recoverAndProbe('the last fault')
    const { committedCountMin, directory } = this.#options
    if (committedCountMin !== undefined) await awaitCommitted(join(directory, 'history'), committedCountMin)
    await this.#readAll(reader)
    await run.stopCluster()
    this.#history.close()
    run.log('checking')
    const { verdict, faults: gaps } = await checkHistories(join(directory, 'history'), 'fsynced')
    return { ...run.report(verdict.valid), verdict, faults: gaps }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#writers, ...this.#copiers].map((member) => member.kill().catch(() => {})))
    await this.#producer.close({ timeoutMs: 0 })
  }

  #createClient(name: string, client: number, job: ClientSpec): GroupMember {
    const { bootstrap } = this.#run.cluster
    // Java's timed waits use the system clock, so setting that clock back by an hour would hang them for an hour.
    const clock = { neverGoesBack: job.library === 'java' }
    return new GroupMember({
      directory: this.#options.directory,
      // Changes to a client process are already recorded as faults.
      history: { append: () => {} },
      job: { ...job, bootstrap, name: `${name}-${client}`, client, partitions: PARTITIONS },
      onUnexpectedExit: (message) => this.#run.problems.push(message),
      environment: this.#clocks?.environmentFor(`${name}-${client}`, clock) ?? {},
    })
  }

  /** Picks the broker for the next coordinator fault: a transaction coordinator or a copier group's coordinator. */
  async #findCoordinator(): Promise<void> {
    const { client, brokers } = this.#run.cluster
    const coordinatorId = await this.#transactionCoordinatorId()
    const { group } = pick(this.#random, COPIER_GROUPS)
    const address = formatAddress(await client.groups.findCoordinator(group, {}))
    const isGroupCoordinator = this.#random() < 0.5
    this.#coordinator = brokers.find(({ brokerId, options }) => {
      return isGroupCoordinator ? options.address === address : brokerId === coordinatorId
    })!
  }

  /**
   * Returns the id of a transaction coordinator. Retries on errors as a producer does, because even a healthy cluster
   * moves leadership back to the preferred brokers.
   */
  async #transactionCoordinatorId(): Promise<number> {
    const untilMs = performance.now() + STUCK_MS
    for (;;) {
      try {
        return (await this.#run.cluster.client.call(TransactionsService.init, { count: 1 })).coordinatorId
      } catch (error) {
        if (!isStratalogError(error) || !error.retriable || performance.now() > untilMs) throw error
      }
      await sleep(POLL_INTERVAL_MS)
    }
  }

  /** Waits for full recovery from a fault, and commits a transaction, which must succeed. */
  async #recoverAndProbe(precedingEvent: string): Promise<void> {
    const run = this.#run
    await run.waitForClusterRecovery(precedingEvent)
    await run.runAndRecordFailure(`finding a coordinator after ${precedingEvent}`, () => this.#findCoordinator())
    await this.#commitToAllPartitions(precedingEvent)
    await this.#waitUntilNoneOpen(precedingEvent, OVERDUE_MS)
    await this.#waitForClientProgress(precedingEvent)
  }

  /** Waits until every running client has written something to its history. */
  async #waitForClientProgress(precedingEvent: string): Promise<void> {
    const waiting = [...this.#writers, ...this.#copiers].map((member) => ({ member, bytes: member.historyBytes }))
    const untilMs = performance.now() + CLIENT_STUCK_MS
    for (;;) {
      const stuck = waiting.filter(({ member, bytes }) => bytes !== null && member.historyBytes === bytes)
      if (stuck.length === 0) return
      if (performance.now() > untilMs) {
        const names = stuck.map(({ member }) => member.name).join(', ')
        this.#run.problems.push(`${names} did nothing for ${CLIENT_STUCK_MS} ms after ${precedingEvent}`)
        return
      }
      await sleep(POLL_INTERVAL_MS)
    }
  }

  /** Writes a value to each partition in one transaction. */
  async #commitToAllPartitions(precedingEvent: string): Promise<void> {
    await this.#run.runAndRecordFailure(`a transaction after ${precedingEvent}`, async () => {
      const startedMs = performance.now()
      const outcome = await this.#lane.run(async (transaction) => {
        for (const partition of PARTITIONS) await transaction.send(partition, [PROBE_VALUE_BYTES])
      })
      if (outcome !== 'ok') throw new Error(`unexpected transaction outcome: ${outcome}`)
      const tookMs = performance.now() - startedMs
      if (tookMs > 1000) this.#run.log(`  a transaction took ${Math.round(tookMs)} ms`)
    })
  }

  /** Waits until no open transaction is at least `ageMsMin` old. The cluster must end such transactions by itself. */
  async #waitUntilNoneOpen(precedingEvent: string, ageMsMin: number): Promise<void> {
    const untilMs = performance.now() + OVERDUE_MS
    let lastStatus = ''
    while (performance.now() < untilMs) {
      try {
        const { transactions, errors } = await this.#run.cluster.client.admin.transactions.list()
        const overdue = transactions.filter(({ ageMs }) => ageMs >= ageMsMin)
        if (overdue.length === 0 && errors.length === 0) return
        lastStatus = JSON.stringify({ transactions: overdue, errors })
      } catch (error) {
        if (!isStratalogError(error)) throw error
        lastStatus = String(error)
      }
      await sleep(POLL_INTERVAL_MS)
    }
    this.#run.problems.push(`transactions are open ${OVERDUE_MS} ms after ${precedingEvent}: ${lastStatus}`)
  }

  /** Waits for copying to progress, stops the clients, and reads all partitions from the beginning. */
  async #readAll(reader: ClientProcess): Promise<void> {
    const run = this.#run
    for (const writer of this.#writers) await run.runAndRecordFailure(`stopping ${writer.name}`, () => writer.stop())
    await this.#waitForCopyProgress()
    for (const copier of this.#copiers) await run.runAndRecordFailure(`stopping ${copier.name}`, () => copier.stop())
    await this.#waitUntilNoneOpen('the end of all clients', 0)
    await run.runAndRecordFailure('a transaction after those of the clients', () => this.#commitAndAwaitVisible())
    await run.runAndRecordFailure('reading the committed offsets', () => this.#recordGroupOffsets())
    // Each partition must end with a value: a trailing abort marker would count towards the end but never be read.
    await run.runAndRecordFailure('the last transaction', () => this.#commitAndAwaitVisible())
    run.log('final reads')
    await run.runAndRecordFailure('final reads', async () => {
      const timeoutMs = this.#options.healthTimeoutMs
      const job = { kind: 'final-read', partitions: PARTITIONS, consumer: FINAL_READER, timeoutMs } as const
      await (await run.startClient('final', job)).done
    })
    await run.runAndRecordFailure('stopping the reader', () => reader.stop())
  }

  /**
   * Commits a transaction and waits until readers can see it. A killed client's transaction may block readers without
   * being listed, because a new coordinator learns of it only when its partitions next ask for its outcome.
   */
  async #commitAndAwaitVisible(): Promise<void> {
    const before = await this.#endOffsets()
    await this.#commitToAllPartitions('the end of all clients')
    const untilMs = performance.now() + STUCK_MS
    for (;;) {
      const ends = await this.#endOffsets()
      const blockedPartitions = PARTITIONS.filter(
        ({ number }) => ends[number]!.visibleEnd <= before[number]!.highWatermark,
      )
      if (blockedPartitions.length === 0) return
      if (performance.now() > untilMs)
        throw new Error(`readers still wait after ${STUCK_MS} ms: ${JSON.stringify(blockedPartitions)}`)
      await sleep(POLL_INTERVAL_MS)
    }
  }

  /** Returns the end offsets, in the order of PARTITIONS. */
  async #endOffsets(): Promise<readonly { readonly visibleEnd: number; readonly highWatermark: number }[]> {
    const queries = PARTITIONS.map(({ topic, partition }) => ({ topic, partition, position: 'latest' as const }))
    const ends = await this.#run.cluster.client.admin.listOffsets(queries, { timeoutMs: STUCK_MS })
    for (const { error } of ends) if (error !== null) throw error
    return ends
  }

  /**
   * Waits until copying has progressed or finished on each partition. It does not wait until everything is copied,
   * because that may take minutes.
   */
  async #waitForCopyProgress(): Promise<void> {
    const initialOffsets = new Map<string, number | null>()
    let progress = { stalledText: '', atMs: performance.now() }
    for (;;) {
      const stalled = await this.#describeStalledPartitions(initialOffsets)
      if (stalled === '') return
      if (stalled !== progress.stalledText) progress = { stalledText: stalled, atMs: performance.now() }
      if (performance.now() - progress.atMs > STUCK_MS) {
        this.#run.problems.push(`nothing was copied for ${STUCK_MS} ms: ${stalled}`)
        return
      }
      await sleep(POLL_INTERVAL_MS)
    }
  }

  /**
   * Describes the partitions that have not progressed; empty if there are none.
   *
   * @param initialOffsets the committed offsets at the first call, by group and partition
   */
  async #describeStalledPartitions(initialOffsets: Map<string, number | null>): Promise<string> {
    try {
      const groups = await Promise.all(
        COPIER_GROUPS.map(({ group }) => this.#run.cluster.client.admin.describeGroup(group)),
      )
      const behind = groups.flatMap(({ groupId, partitions }) => {
        return partitions.flatMap(({ partition, committedOffset, visibleEnd, lagRecords }) => {
          const name = `${groupId}: partition ${partition}`
          const firstOffset = initialOffsets.get(name)
          if (firstOffset === undefined) initialOffsets.set(name, committedOffset)
          const isDone = lagRecords === 0 || (firstOffset !== undefined && firstOffset !== committedOffset)
          return isDone ? [] : [`${name} at ${committedOffset} of ${visibleEnd}`]
        })
      })
      return initialOffsets.size < TOPICS.length * PARTITION_COUNT
        ? 'the groups do not have all partitions'
        : behind.join('; ')
    } catch (error) {
      if (!isStratalogError(error)) throw error
      return `${error.code}: ${error.message}`
    }
  }

  async #recordGroupOffsets(): Promise<void> {
    for (const { group } of COPIER_GROUPS) {
      for (const { topic, partition, offset, error } of await this.#run.cluster.client.admin.fetchOffsets(group)) {
        if (error !== null) throw error
        const runPartition = PARTITIONS.find((each) => each.topic === topic && each.partition === partition)
        if (runPartition === undefined || offset === null) continue
        this.#history.append({ kind: 'group-offset', group, partition: runPartition.number, offset })
      }
    }
  }
}
