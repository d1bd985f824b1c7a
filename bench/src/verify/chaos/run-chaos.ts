/**
 * The scenario `chaos`: clients write and read while faults come one after another; then histories and replicas are
 * checked.
 *
 * ```
 *  faults ─> heal ─> writers end ─> final reads ─> brokers stop ─> histories checked, replicas compared byte by byte
 * ```
 * After a violation everything is kept: data directories, logs, histories.
 */
import { join } from 'node:path'
import { seededRandom } from '@stratalog/broker/testing'
import type { BenchCluster } from './broker/bench-cluster.ts'
import { preserveDiskContents } from './broker/chaos-cluster.ts'
import { type FaultPlan, FaultRun, type FaultRunOptions, type FaultRunReport } from './fault-run.ts'
import { IdlePartitions, type IdleReport } from './idle-partitions.ts'
import { chooseFaults, FAULTS_BY_NAME } from './nemesis/faults.ts'
import { type ClientLoad, createTopics, PARTITIONS, readEverything, startClients, TOPICS } from './produce-consume.ts'
import type { ChaosReport } from './report.ts'
import { checkHistories } from './verify/check-histories.ts'
import { compareReplicas } from './verify/replica-compare.ts'
import type { ClientProcess } from './workload/client-process.ts'
import { HistoryFile } from './workload/history-file.ts'

export interface ChaosOptions extends FaultRunOptions, ClientLoad {
  /** Probability that a broker's disk loses unsynced data at a power cut. It is decided at each start of the broker. */
  readonly lossyChance: number
  /** Size of a separate disk for each broker, used if this process may mount disks; null = no separate disks. */
  readonly diskBytes?: number | null
  /** Additional partitions that are written only occasionally; default: none. */
  readonly idlePartitionCount?: number
}

/**
 * Broker settings for runs with faults that destroy data. The brokers scan their segments for corruption continuously,
 * because a flipped bit must be found before the next fault.
 */
const SCRUB_SETTINGS = { 'log.scrub.interval.ms': '2000', 'log.scrub.bytes.per.second': String(20 * 1024 * 1024) }

/** Runs the scenario. Throws if the run cannot be set up or executed. */
export async function runChaos(options: ChaosOptions): Promise<ChaosReport> {
  const { brokerCount, lossyChance, seed, diskBytes = null } = options
  const random = seededRandom(seed ^ 0x5eed)
  const losesUnsyncedData = (): boolean => random() < lossyChance
  const names = chooseFaults(options.faults, brokerCount)
  const hasDataFaults = names.some((name) => FAULTS_BY_NAME[name]!.destroysData === true)
  const settings = hasDataFaults ? SCRUB_SETTINGS : {}
  const cluster = { hasProxy: brokerCount > 1, losesUnsyncedData, settings, diskBytes }
  await using run = await FaultRun.start(options, PARTITIONS, cluster)
  return await new ChaosRun(options, run).run({ names, kinds: FAULTS_BY_NAME, contextOf: (context) => context })
}

type ChaosRunOptions = Omit<ChaosOptions, 'lossyChance' | 'diskBytes'>

/** Runs the clients through a plan of faults on a started cluster, and checks the outcome. */
export class ChaosRun<Cluster extends BenchCluster> {
  readonly #options: ChaosRunOptions
  readonly #run: FaultRun<Cluster>
  readonly #history: HistoryFile
  readonly #clientCounters: Record<string, number> = {}
  readonly #recoveriesMs: { readonly fault: string; readonly tookMs: number }[] = []

  constructor(options: ChaosRunOptions, run: FaultRun<Cluster>) {
    this.#options = options
    this.#run = run
    this.#history = new HistoryFile(run.historyPath('nemesis'))
  }

  async run<Context>(plan: Pick<FaultPlan<Context, Cluster>, 'names' | 'kinds' | 'contextOf'>): Promise<ChaosReport> {
    const run = this.#run
    const { healthTimeoutMs } = this.#options
    await createTopics(run)
    await using idle = await this.#createIdlePartitions()
    await this.#waitForRecovery('start')
    const [writers, readers] = await startClients(run, this.#options)
    idle?.startRandomWrites()
    await run.injectFaults({
      ...plan,
      waitForRecovery: (after) => this.#waitForRecovery(after),
      history: this.#history,
    })
    run.log('healing')
    await run.runAndRecordFailure('healing', () => run.cluster.heal())
    await this.#waitForRecovery('the last fault')
    await this.#stopClients(writers)
    const idleReport = idle === null ? null : await this.#finishIdle(idle)
    await readEverything(run, healthTimeoutMs)
    const replicas = new Map<number, readonly number[]>()
    await run.runAndRecordFailure('describing the partitions', () => this.#collectReplicas(replicas))
    await this.#stopClients(readers)
    await run.stopCluster()
    this.#history.close()
    run.log('checking')
    return { ...(await this.#check(replicas)), idle: idleReport }
  }

  async #createIdlePartitions(): Promise<IdlePartitions | null> {
    const { brokerCount, seed, idlePartitionCount: partitionCount = 0 } = this.#options
    if (partitionCount === 0) return null
    this.#run.log(`creating ${partitionCount} idle partitions`)
    const topic = { partitionCount, replicationFactor: Math.min(3, brokerCount) }
    const idle = await IdlePartitions.create(this.#run.cluster.bootstrap, topic, seededRandom(seed ^ 0x1d1e))
    this.#run.log('writing to half of them')
    await idle.fill()
    return idle
  }

  async #finishIdle(idle: IdlePartitions): Promise<IdleReport | null> {
    this.#run.log('a record for each idle partition')
    let report: IdleReport | null = null
    await this.#run.runAndRecordFailure('idle partitions', async () => {
      report = await idle.finish()
    })
    return report
  }

  async #waitForRecovery(after: string): Promise<void> {
    const { isHealthy, tookMs } = await this.#run.waitForClusterRecovery(after)
    if (isHealthy) this.#recoveriesMs.push({ fault: after, tookMs })
  }

  /** Fills `replicas` with the ids of the brokers that hold a replica, by partition number. */
  async #collectReplicas(replicas: Map<number, readonly number[]>): Promise<void> {
    const { admin } = this.#run.cluster.client
    const described = await admin.describePartitions({ topics: TOPICS.map(({ name }) => name) })
    for (const { number, topic, partition } of PARTITIONS) {
      const found = described.find((each) => each.topic === topic && each.partition === partition)
      replicas.set(number, found?.replicas.map(({ brokerId }) => brokerId) ?? [])
    }
  }

  async #stopClients(clients: readonly ClientProcess[]): Promise<void> {
    for (const client of clients) {
      await this.#run.runAndRecordFailure(`stopping ${client.name}`, async () => {
        for (const [name, count] of Object.entries(await client.stop())) {
          this.#clientCounters[name] = (this.#clientCounters[name] ?? 0) + count
        }
      })
    }
  }

  async #check(replicaIds: ReadonlyMap<number, readonly number[]>): Promise<Omit<ChaosReport, 'idle'>> {
    const { directory } = this.#options
    const { problems, cluster } = this.#run
    const { verdict, faults, finalHighWatermarks } = await checkHistories(join(directory, 'history'), 'fsynced')
    let comparedBatches = 0
    let comparedBytes = 0
    for (const { number, topic, partition } of PARTITIONS) {
      const replicas = (replicaIds.get(number) ?? []).map((brokerId) => {
        return {
          brokerId,
          directory: join(cluster.broker(brokerId).dataDirOf(brokerId), 'topics', `${topic}-${partition}`),
        }
      })
      if (replicas.length === 0) problems.push(`${topic}-${partition}: its replicas are not known`)
      const compared = await compareReplicas(replicas, finalHighWatermarks.get(number) ?? 0)
      problems.push(...compared.problems)
      comparedBatches += compared.comparedBatches
      comparedBytes += compared.comparedBytes
    }
    const report: FaultRunReport = this.#run.report(verdict.valid)
    if (!report.valid) await preserveDiskContents(cluster)
    const found = { verdict, faults, recoveriesMs: this.#recoveriesMs, notes: this.#clientCounters }
    return { ...report, ...found, comparedBatches, comparedBytes }
  }
}
