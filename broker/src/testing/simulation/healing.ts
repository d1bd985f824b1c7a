/**
 * The second phase of a simulation run: all faults end, and the cluster must recover. It must then keep working without
 * one of its brokers, and in some runs with one bad disk.
 *
 * The cluster has recovered when every partition has a serving leader, everything produced is acknowledged, moves and
 * drains are complete, all replicas are equal, consumers have read to the end, and all brokers have the same metadata.
 * Recovery has a time limit.
 */

import type { Clients } from './clients.ts'
import { DiskOutage } from './disk-outage.ts'
import type { IntentRun } from './intent/intent-run.ts'
import { groupOf, type Observer } from './observer.ts'
import type { Operator } from './operator.ts'
import type { SimBroker } from './sim-broker.ts'
import type { SimCluster } from './sim-cluster.ts'
import type { SiteRun } from './sites/site-run.ts'
import { runStandbyOutage } from './sites/standby-outage.ts'
import { assertInvariant, type InvariantName } from './violation.ts'

/**
 * Time limit for recovery, in virtual ms. Each idle partition adds RECOVERY_MS_PER_IDLE_PARTITION, because only a few
 * partitions are moved at a time.
 */
const RECOVERY_MS = 120_000
const RECOVERY_MS_PER_IDLE_PARTITION = 1000
/** Time limit for all partitions to accept writes again after a broker is lost, virtual ms. */
const FAILOVER_TIMEOUT_MS = 15_000
const CHECK_INTERVAL_MS = 200

/** A time limit, and the invariant that is violated if it is exceeded. */
interface TimeLimit {
  readonly invariant: InvariantName
  readonly withinMs: number
}

export class Healing {
  readonly #cluster: SimCluster
  readonly #operator: Operator
  readonly #clients: Clients
  readonly #observer: Observer
  readonly #recovery: TimeLimit

  constructor(cluster: SimCluster, operator: Operator, clients: Clients, observer: Observer) {
    this.#cluster = cluster
    this.#operator = operator
    this.#clients = clients
    this.#observer = observer
    const withinMs = RECOVERY_MS + RECOVERY_MS_PER_IDLE_PARTITION * cluster.options.idlePartitionCount
    this.#recovery = { invariant: 'progress-after-healing', withinMs }
  }

  /** Runs until the cluster has recovered. Resolves with how long it took, ms. */
  async run(sites: SiteRun | null = null, intent: IntentRun | null = null): Promise<number> {
    const { world } = this.#cluster
    const fromMs = world.now
    this.#endFaults()
    this.#operator.endDrainsAndPauses()
    // Wait for corrupt replicas to be repaired first. A corrupt replica plus a lost broker would leave no majority.
    await this.#runUntilResolved(
      () =>
        this.#operator.problem() ??
        this.#corruptionProblem() ??
        this.#transactionProblem() ??
        sites?.problem() ??
        intent?.problem() ??
        null,
    )
    if (sites !== null) await this.#checkSites(sites)
    const tolerance = world.violation === null ? await intent?.checkAtRest() : null
    if (world.violation === null)
      await this.#loseBrokers(tolerance ? intent!.victims(tolerance) : [this.#busiestBroker()])
    await this.#runUntilAtRest()
    const tookMs = world.now - fromMs
    if (world.violation === null && sites === null && intent === null) await this.#checkDiskOutage()
    if (world.violation === null) this.#checkFinalState()
    return tookMs
  }

  #runUntilAtRest(): Promise<void> {
    return this.#runUntilResolved(
      () => this.#operator.problem() ?? this.#clientProblem() ?? this.#corruptionProblem() ?? this.#inFlightProblem(),
    )
  }

  async #checkDiskOutage(): Promise<void> {
    const cluster = this.#cluster
    const { diskOutage } = cluster.options
    if (diskOutage === undefined) return
    cluster.diskOutageCoverage = await new DiskOutage(cluster, this.#clients, diskOutage).run()
    await this.#runUntilAtRest()
  }

  async #checkSites(sites: SiteRun): Promise<void> {
    const { world, options } = this.#cluster
    sites.checks.isSuspended = false
    if (!options.sites?.hasStandbyOutage) return
    // The producers must find the current leaders first.
    this.#clients.produceToAllPartitions()
    await this.#runUntilResolved(() => this.#acknowledgementProblem())
    if (world.violation === null) await runStandbyOutage(this.#cluster, this.#clients, sites)
  }

  #busiestBroker(): SimBroker {
    return [...this.#cluster.brokers.values()].sort((a, b) => b.leaderCount() - a.leaderCount())[0]!
  }

  /** Crashes the brokers. Every partition must then have a leader and accept a batch within `FAILOVER_TIMEOUT_MS`. */
  async #loseBrokers(victims: readonly SimBroker[]): Promise<void> {
    const isKilled = this.#cluster.world.random(114).chance(0.5)
    for (const victim of victims) {
      if (isKilled) victim.kill()
      else victim.losePower()
    }
    const limit = { invariant: 'progress-without-a-broker', withinMs: FAILOVER_TIMEOUT_MS } as const
    await this.#runUntilResolved(() => this.#operator.leaderlessProblem(), limit)
    this.#clients.produceToAllPartitions()
    await this.#runUntilResolved(() => this.#acknowledgementProblem(), limit)
    for (const victim of victims) victim.start()
  }

  #endFaults(): void {
    const { network, brokers, options } = this.#cluster
    this.#cluster.isHealed = true
    network.heal()
    const { delayMaxMs, bytesPerSecond } = options.link
    network.setConditions({
      loss: 0,
      duplication: 0,
      reorders: false,
      delayMaxMs: Math.min(5, delayMaxMs),
      bytesPerSecond,
    })
    this.#clients.link.lossRate = 0
    for (const broker of brokers.values()) {
      broker.heal()
      broker.start()
    }
  }

  async #runUntilResolved(
    problem: () => string | null,
    { invariant, withinMs }: TimeLimit = this.#recovery,
  ): Promise<void> {
    const { world } = this.#cluster
    const deadlineMs = world.now + withinMs
    let nextMs = world.now + CHECK_INTERVAL_MS
    let previousProblem: string | null = null
    await world.run(() => {
      if (world.now < nextMs) return false
      nextMs = world.now + CHECK_INTERVAL_MS
      const currentProblem = problem()
      if (currentProblem !== null && currentProblem !== previousProblem)
        world.addTrace(null, () => `not yet: ${currentProblem}`)
      previousProblem = currentProblem
      if (currentProblem !== null && world.now > deadlineMs) world.violate(invariant, currentProblem)
      return currentProblem === null
    })
  }

  #acknowledgementProblem(): string | null {
    const { pendingCount } = this.#clients
    return pendingCount > 0 ? `${pendingCount} batches are not acknowledged` : null
  }

  /** Describes a transaction that is still open in a client or in a log; null if there is none. */
  #transactionProblem(): string | null {
    const { openTransactionCount, partitions } = this.#clients
    if (openTransactionCount > 0) return `${openTransactionCount} transactions are not ended`
    for (const partition of partitions) {
      if (!partition.isRecordedInHistory || this.#clients.isDeleted(partition)) continue
      const bounds = this.#operator.boundsOf(partition)
      if (bounds === null || bounds.readableEnd === bounds.highWatermark) continue
      return `${partition.topic}-${partition.partition} is decided up to ${bounds.readableEnd} of ${bounds.highWatermark}`
    }
    for (const broker of this.#cluster.brokers.values()) {
      for (const partition of broker.partitions()) {
        const { readableEnd, highWatermark } = partition.bounds()
        if (readableEnd === highWatermark || this.#operator.isDeleted(groupOf(partition))) continue
        return `${partition.topic}-${partition.partition} on broker ${broker.id} is decided up to ${readableEnd} of ${highWatermark}`
      }
    }
    return null
  }

  #clientProblem(): string | null {
    const unacknowledged = this.#acknowledgementProblem()
    if (unacknowledged !== null) return unacknowledged
    for (const { partition, position } of this.#clients.consumers) {
      if (this.#clients.isDeleted(partition)) continue
      const end = this.#operator.boundsOf(partition)?.visibleEnd ?? 0
      if (position < end) {
        return `the consumer of ${partition.topic}-${partition.partition} is at offset ${position} of ${end}`
      }
    }
    return null
  }

  /** Describes a replica that has not stored and committed its group's last entry, so that its files may still differ. */
  #inFlightProblem(): string | null {
    const ends = new Map<string, number>()
    for (const broker of this.#cluster.brokers.values()) {
      for (const partition of broker.partitions()) {
        const group = groupOf(partition)
        if (this.#operator.isDeleted(group) || this.#observer.isCompacted(group)) continue
        // Not the high watermark: that of a leader may be ahead of its own disk.
        const { committedEnd } = partition
        if (committedEnd !== partition.bounds().logEndOffset || committedEnd !== (ends.get(group) ?? committedEnd))
          return `entries of ${group} are in flight, as seen on broker ${broker.id}`
        ends.set(group, committedEnd)
      }
    }
    return null
  }

  #checkFinalState(): void {
    const { world } = this.#cluster
    try {
      this.#observer.finish((group) => this.#operator.isDeleted(group))
      const openGroups = this.#openGroups()
      for (const [group, ledger] of this.#observer.ledgers) {
        if (this.#operator.isDeleted(group)) continue
        for (const [broker, groups] of openGroups) {
          if (!groups.has(group)) continue
          const image = this.#observer.contentOf(broker, group)
          const end = Math.max(image?.end ?? 0, this.#mayBeEmpty(group) ? broker.logStartOf(group) : 0)
          assertInvariant(
            end >= ledger.end,
            'acknowledged-kept',
            () => `broker ${broker.id} has ${group} up to ${end} after healing; committed is ${ledger.end}`,
          )
        }
        const difference = this.#replicaDifference(group, openGroups)
        assertInvariant(difference === null, 'replicas-identical', () => `${group}: ${difference}`)
      }
      for (const partition of this.#clients.partitions) {
        if (!partition.isRecordedInHistory || this.#clients.isDeleted(partition)) continue
        const { number, topicId } = partition
        const ledger = this.#observer.ledgers.get(`raft/${topicId.toString('hex')}-${partition.partition}`)
        const end = this.#operator.boundsOf(partition)?.visibleEnd ?? 0
        const final = { partition: number, visibleEnd: end, highWatermark: ledger?.end ?? 0 }
        this.#clients.record(partition, { kind: 'final', at: world.now, ...final })
      }
    } catch (error) {
      if (!(error instanceof Error && 'invariant' in error)) throw error
      world.violate(error.invariant as 'acknowledged-kept', error.message)
    }
  }

  /** Describes a deliberately corrupted replica that has not been repaired yet; null if there is none. */
  #corruptionProblem(): string | null {
    const openGroups = this.#openGroups()
    for (const [broker, groups] of openGroups) {
      const recovering = broker.journalFaults.recoveringGroups().find((group) => groups.has(group))
      if (recovering !== undefined)
        return `${recovering} on broker ${broker.id} has not recovered from its lost journal`
      for (const group of broker.corruptGroups) {
        const difference =
          this.#operator.isDeleted(group) || !groups.has(group) ? null : this.#replicaDifference(group, openGroups)
        if (difference !== null)
          return `the corruption of ${group} on broker ${broker.id} is not repaired: ${difference}`
      }
    }
    return null
  }

  #replicaDifference(group: string, openGroups: OpenGroups): string | null {
    if (!this.#observer.isCompacted(group)) return byteDifference(group, openGroups, this.#mayBeEmpty(group))
    for (const [broker, groups] of openGroups) {
      const replica = groups.has(group) ? [...broker.partitions()].find((each) => groupOf(each) === group) : undefined
      if (replica === undefined) continue
      const defect = this.#observer.compactionDefect(broker, group, replica.lastStableOffset)
      if (defect !== null) return `broker ${broker.id}: ${defect}`
    }
    return null
  }

  /** Whether the group's replicas may have removed all their segments. */
  #mayBeEmpty(group: string): boolean {
    const replicas = [...this.#cluster.brokers.values()].flatMap((broker) => [...broker.partitions()])
    return replicas.some((replica) => replica.history !== null && groupOf(replica) === group)
  }

  #openGroups(): OpenGroups {
    const brokers = [...this.#cluster.brokers.values()]
    return new Map(brokers.map((broker) => [broker, new Set(Array.from(broker.partitions(), groupOf))]))
  }
}

/** For each broker, the Raft groups in which it has an open replica. */
type OpenGroups = ReadonlyMap<SimBroker, ReadonlySet<string>>

/** Compares the replicas' bytes regardless of segment boundaries. Describes a difference, or returns null. */
function byteDifference(group: string, openGroups: OpenGroups, mayBeEmpty: boolean): string | null {
  let first: { readonly id: number; readonly bytes: Buffer } | null = null
  for (const [broker, groups] of openGroups) {
    const directory = broker.directoryOf(group)
    if (directory === null || !groups.has(group)) continue
    const { fileSystem } = broker.disk
    const files = fileSystem.namesIn(directory).filter((name) => name.endsWith('.log'))
    const bytes = Buffer.concat(files.map((name) => fileSystem.contentOf(`${directory}/${name}`)))
    if (mayBeEmpty && bytes.length === 0) continue
    first ??= { id: broker.id, bytes }
    // A replica's log may start at a later offset, so logs of different lengths are compared by their common suffix.
    const same = first.bytes.length === bytes.length ? first.bytes.equals(bytes) : haveSameSuffix(first.bytes, bytes)
    if (!same) return `brokers ${first.id} and ${broker.id} hold different bytes`
  }
  return null
}

function haveSameSuffix(a: Buffer, b: Buffer): boolean {
  const length = Math.min(a.length, b.length)
  return length > 0 && a.subarray(a.length - length).equals(b.subarray(b.length - length))
}
