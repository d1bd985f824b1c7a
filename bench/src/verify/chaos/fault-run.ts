/**
 * The common part of all fault-injection runs: starts a cluster and client processes, and injects faults one at a time.
 * A "history" is the log of operations and faults that is checked after the run.
 *
 * ```
 *  start cluster and clients ─> fault, recovery, pause, fault, ... ─> heal ─> checks of the scenario
 * ```
 * The seed determines the fault plan, but not the cluster's reaction.
 */
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { seededRandom } from '@stratalog/broker/testing'
import { isStratalogError } from '@stratalog/client'
import type { FaultEvent } from '../history/index.ts'
import type { BenchCluster } from './broker/bench-cluster.ts'
import { type ChaosCluster, type ChaosClusterOptions, startChaosCluster } from './broker/chaos-cluster.ts'
import { pollUntilHealthy, type Recovery, type WatchedPartition } from './broker/cluster-health.ts'
import type { FaultContext, FaultKind } from './nemesis/fault.ts'
import { type PlannedFault, planFaults } from './nemesis/faults.ts'
import { ClientProcess } from './workload/client-process.ts'
import type { Untimed } from './workload/history-file.ts'
import type { ClientWorkload } from './workload/job.ts'

export interface FaultRunOptions {
  readonly seed: number
  readonly brokerCount: number
  /** Maximum number of faults in the run. */
  readonly faultCount: number
  /** Maximum duration of the fault phase, ms. */
  readonly durationMs: number
  /** Names of the faults to inject, or null for all applicable faults. */
  readonly faults: readonly string[] | null
  /** Runs the named faults in order, once each, instead of choosing among them at random. */
  readonly isFixedOrder: boolean
  /** Maximum time after a fault until every broker is running and every replica has caught up, ms. */
  readonly healthTimeoutMs: number
  /** Directory for data, logs and histories; emptied first. */
  readonly directory: string
  readonly log: (line: string) => void
}

export interface FaultRunReport {
  readonly seed: number
  /** Whether the history is valid and there are no problems. */
  readonly valid: boolean
  /** Problems outside the history: failed recovery, diverging replicas, unexpected process exits. */
  readonly problems: readonly string[]
  readonly tookMs: number
  readonly directory: string
}

export interface FaultPlan<Context, Cluster = ChaosCluster> {
  readonly names: readonly string[]
  readonly kinds: Readonly<Record<string, FaultKind<Context>>>
  /** Builds the scenario's own fault context from the common one. */
  readonly contextOf: (context: FaultContext<Cluster>) => Context
  /**
   * Waits until the cluster has recovered.
   *
   * @param precedingFault name of the preceding fault
   */
  readonly waitForRecovery: (precedingFault: string) => Promise<unknown>
  /** Receives an event at the beginning and at the end of each fault. */
  readonly history: { append(event: Untimed<FaultEvent>): number; flush(): void }
  /** Minimum duration of the last fault, ms. */
  readonly minLastFaultDurationMs?: number
}

type NewJob<Job = ClientWorkload> = Job extends ClientWorkload ? Omit<Job, 'bootstrap' | 'historyPath'> : never

const PROBLEMS_SHOWN_MAX = 5

export class FaultRun<Cluster extends BenchCluster = ChaosCluster> implements AsyncDisposable {
  readonly problems: string[] = []
  readonly #options: FaultRunOptions
  readonly #partitions: readonly WatchedPartition[]
  readonly #clients: ClientProcess[] = []
  readonly #startedMs = performance.now()
  readonly cluster: Cluster

  private constructor(options: FaultRunOptions, partitions: readonly WatchedPartition[], cluster: Cluster) {
    this.#options = options
    this.#partitions = partitions
    this.cluster = cluster
  }

  /**
   * Starts the brokers in an empty directory.
   *
   * @param partitions the partitions that must be available again after each fault
   */
  static start(
    options: FaultRunOptions,
    partitions: readonly WatchedPartition[],
    cluster: Omit<ChaosClusterOptions, 'brokerCount' | 'directory'>,
  ): Promise<FaultRun> {
    const { directory, brokerCount } = options
    return FaultRun.startWith(options, partitions, () => startChaosCluster({ ...cluster, brokerCount, directory }))
  }

  /** Like {@link start}, with another kind of cluster. */
  static async startWith<Cluster extends BenchCluster>(
    options: FaultRunOptions,
    partitions: readonly WatchedPartition[],
    startCluster: () => Promise<Cluster>,
  ): Promise<FaultRun<Cluster>> {
    await rm(options.directory, { recursive: true, force: true })
    await mkdir(options.directory, { recursive: true })
    return new FaultRun(options, partitions, await startCluster())
  }

  /** Path of the history that this process, or a client, writes. */
  historyPath(name: string): string {
    return join(this.#options.directory, 'history', `${name}.ndjson`)
  }

  /** Starts a client process. If it fails, the failure is added to `problems`. */
  async startClient(name: string, job: NewJob): Promise<ClientProcess> {
    const fullJob = { ...job, bootstrap: this.cluster.bootstrap, historyPath: this.historyPath(name) } as ClientWorkload
    const client = await ClientProcess.start(name, fullJob, join(this.#options.directory, 'logs', `${name}.log`))
    this.#clients.push(client)
    client.done.catch((error: unknown) => this.problems.push(String(error)))
    return client
  }

  /**
   * Injects faults until the count or time limit is reached or a problem occurs. The cluster may still be recovering
   * afterwards.
   */
  async injectFaults<Context>(plan: FaultPlan<Context, Cluster>): Promise<void> {
    const { seed, faultCount, durationMs, isFixedOrder } = this.#options
    const endMs = performance.now() + durationMs
    let hasRecovered = true
    let id = 0
    for (const fault of planFaults(seed, plan.names, isFixedOrder, plan.kinds)) {
      const destroysData = plan.kinds[fault.name]!.destroysData === true
      if (destroysData && !hasRecovered) await plan.waitForRecovery(`faults before ${fault.name}`)
      const isLast = id + 1 >= faultCount || performance.now() > endMs
      await this.#inject(
        plan,
        id++,
        isLast ? Math.max(fault.holdMs, plan.minLastFaultDurationMs ?? 0) : fault.holdMs,
        fault,
      )
      if (isLast || this.problems.length > 0) return
      hasRecovered = destroysData || fault.waitsForHealth
      if (hasRecovered) await plan.waitForRecovery(fault.name)
      await sleep(fault.pauseAfterMs)
    }
  }

  /** Waits until every broker is running and every replica has caught up. Records a problem on timeout. */
  async waitForClusterRecovery(precedingFault: string): Promise<Recovery> {
    const { healthTimeoutMs } = this.#options
    const recovery = await pollUntilHealthy(this.cluster, this.#partitions, healthTimeoutMs)
    const { isHealthy, tookMs, problems } = recovery
    const summary = problems.slice(0, PROBLEMS_SHOWN_MAX).join('; ')
    if (!isHealthy)
      this.problems.push(`the cluster has not recovered ${healthTimeoutMs} ms after ${precedingFault}: ${summary}`)
    else if (tookMs > 1000) this.log(`  recovered after ${Math.round(tookMs)} ms; last: ${summary}`)
    return recovery
  }

  /** Runs `action`. If it throws, the error is logged and added to `problems` instead of being rethrown. */
  async runAndRecordFailure(description: string, action: () => Promise<unknown>): Promise<void> {
    try {
      await action()
    } catch (error) {
      const text = isStratalogError(error) ? `${error.code}: ${error.message}` : String(error)
      this.problems.push(`${description}: ${text}`)
      this.log(`  ${description}: ${text}`)
    }
  }

  /** Stops the brokers gracefully. Earlier unexpected exits are reported as problems. */
  async stopCluster(): Promise<void> {
    await this.runAndRecordFailure('stopping', () => this.cluster.stop())
    this.problems.push(...this.cluster.unexpectedExits)
  }

  report(isHistoryValid: boolean): FaultRunReport {
    const { seed, directory } = this.#options
    const valid = isHistoryValid && this.problems.length === 0
    return { seed, valid, problems: this.problems, tookMs: performance.now() - this.#startedMs, directory }
  }

  log(line: string): void {
    const seconds = ((performance.now() - this.#startedMs) / 1000).toFixed(1)
    this.#options.log(`${seconds.padStart(7)} s  ${line}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients) await client.kill()
    await this.cluster[Symbol.asyncDispose]()
  }

  async #inject<Context>(
    plan: FaultPlan<Context, Cluster>,
    id: number,
    holdMs: number,
    fault: PlannedFault,
  ): Promise<void> {
    const { name, seed } = fault
    const { cluster } = this
    const scratch = join(this.#options.directory, 'scratch')
    await mkdir(scratch, { recursive: true })
    const context = { cluster, partitions: this.#partitions, random: seededRandom(seed), scratchDirectory: scratch }
    const beganMs = plan.history.append({ kind: 'fault', phase: 'begin', id, fault: name, detail: '' })
    await this.runAndRecordFailure(name, async () => {
      const { detail, end } = await plan.kinds[name]!.begin(plan.contextOf(context))
      this.log(`fault ${id + 1}: ${name}, ${detail}, for ${holdMs} ms`)
      await sleep(holdMs)
      await this.runAndRecordFailure(`end of ${name}`, end)
      const endedMs = plan.history.append({ kind: 'fault', phase: 'end', id, fault: name, detail })
      this.log(`  ended after ${Math.round(endedMs - beganMs)} ms`)
    })
    plan.history.flush()
    await rm(scratch, { recursive: true, force: true })
  }
}
