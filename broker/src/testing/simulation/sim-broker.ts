/**
 * One simulated host: a disk and a clock that outlive restarts, and a broker process that can start and exit.
 *
 * The process runs the real broker core without sockets or a server, on a simulated disk, clock and network.
 */

import { join } from 'node:path'
import { isStratalogError } from '@stratalog/proto'
import type { BrokerCore } from '../../broker-core.ts'
import { replicaOnBroker } from '../../metadata/metadata-image.ts'
import { METADATA_PARTITION, METADATA_TOPIC, METADATA_TOPIC_ID } from '../../metadata/metadata-topic.ts'
import type { Partition } from '../../partition/partition.ts'
import { raftGroupKey } from '../../replication/raft-group-state-store.ts'
import type { SyncQueueOptions } from '../../storage/sync-queue.ts'
import { DurableLog } from './durable-log.ts'
import { FlippedBits } from './flipped-bits.ts'
import { JournalFaults } from './journal/journal-faults.ts'
import type { Observer } from './observer.ts'
import { groupOf } from './observer.ts'
import { type CoreHost, openCore, type SimEnvironment } from './open-core.ts'
import { HostClock } from './sim-clock.ts'
import { JOURNAL_PATH, METADATA_DIRECTORY, TOPICS_DIRECTORY } from './sim-directories.ts'
import { SimDisk } from './sim-disk.ts'
import { SimProcess } from './sim-process.ts'
import { type Site, siteOf } from './sites/site-options.ts'
import { assertInvariant, InvariantViolation } from './violation.ts'
import { isProgrammingError } from './world.ts'

export type { BrokerCore } from '../../broker-core.ts'

/** Delay until a process that exited by itself is restarted, ms. */
const RESTART_DELAY_MS = 1000
/** Thresholds for shared syncs (one `syncfs` for many files). Low, because simulated brokers have few files. */
const SHARED_SYNC_THRESHOLDS = { separateCountMax: 1, sharedCountMin: 2 }

export class SimBroker implements CoreHost {
  readonly id: number
  readonly site: Site | undefined
  readonly cluster: SimEnvironment
  readonly disk: SimDisk
  readonly clock: HostClock
  readonly observer: Observer
  readonly journalFaults: JournalFaults
  /** Null while the broker is down. */
  process: SimProcess | null = null
  /** Null while the broker is down or starting. */
  core: BrokerCore | null = null
  /** The core, available as soon as its startup begins. */
  #startingCore: BrokerCore | null = null
  /** Whether the host has lost power. In that case, peers are not notified that the process is gone. */
  isPoweredOff = false
  /** Whether the host is lost, so that {@link start} has no effect. */
  isHeldDown = false
  /** The broker through which this one joins the cluster; null if it relies on the list of controllers. */
  joinId: number | null = null
  /** A broker in its setting `join`, beside the list of controllers. */
  contactId: number | null = null
  /** Number of times that the broker was started. */
  startCount = 0
  /** Number of shared syncs that reported an error, across all restarts. */
  failedSharedSyncCount = 0
  /** Whether the broker has registered with the controller since its last start. */
  isRegistered = false
  /** Whether the cluster has removed it, and the operator has shut it down permanently. */
  isRetired = false
  /** Whether any of its processes has finished starting. */
  hasEverStarted = false
  /** Whether a process has exited because the broker is no longer a member. */
  wasRemoved = false
  /** Raft groups whose replica here was deliberately corrupted. */
  readonly #corruptGroups = new Set<string>()
  /** Replica directories, by group. */
  readonly #directories = new Map<string, string>()
  readonly #generations = new Map<string, number>()
  /** For each Raft group, the latest generation of this broker's replica that was deliberately corrupted. */
  readonly #corruptGenerations = new Map<string, number>()
  /** For each Raft group, the generation of this broker's replica when its disk was last rolled back unnoticed. */
  #rolledBackGenerations: ReadonlyMap<string, number> = new Map()
  readonly #flippedBits: FlippedBits
  /** Raft groups whose corrupt replica here must be repaired in place, because the others may be corrupt too. */
  readonly #repairableGroups = new Set<string>()
  /** The replicas that a recovery has excluded. They may continue the old history, which the observer ignores. */
  readonly #supersededGenerations = new Map<string, number>()
  /** Whether a recovery has fenced this broker. It may continue the old cluster, which the observer ignores. */
  #isExiled = false
  #stopping = false

  constructor(cluster: SimEnvironment, observer: Observer, id: number) {
    const { world, options } = cluster
    this.id = id
    this.site = options.sites && siteOf(options.sites, id)
    this.cluster = cluster
    this.observer = observer
    this.disk = new SimDisk(
      world,
      world.random(1000 + id),
      world.random(2000 + id),
      options.disk,
      cluster.journalCoverage,
    )
    this.clock = new HostClock(world)
    this.#flippedBits = new FlippedBits(this.disk)
    this.journalFaults = new JournalFaults(this.disk, this.#generations)
    observer.add(this)
  }

  start(): void {
    if (this.process !== null || this.isHeldDown || this.isRetired) return
    const { world } = this.cluster
    const process = new SimProcess(world, this.id, (error) => this.#onExit(process, error))
    this.process = process
    this.startCount++
    this.isPoweredOff = false
    this.isRegistered = false
    this.#stopping = false
    // Only brokers with odd ids use shared syncs.
    this.disk.attach(process, this.id % 2 === 0 ? null : this.#sharedSyncOptions(process))
    this.disk.fileSystem.onDiscard = (discard) => {
      if (discard.path === JOURNAL_PATH) this.cluster.journalCoverage[this.core === null ? 'replayed' : 'retired']++
      if (!this.#isExiled) world.check(() => this.observer.deletions.onDiscard(this, discard))
    }
    world.addTrace(this.id, () => 'starts')
    process.runEvent(() => {
      openCore(this, process, (core) => {
        this.#startingCore = core
        core.registry.onChange(() => this.observer.replicasChanged(this))
      }).then(
        (core) => {
          this.core = core
          this.isRegistered = true
          this.hasEverStarted = true
          this.journalFaults.expectLossRecorded()
          world.addTrace(this.id, () => 'has started')
        },
        (error: unknown) => {
          if (isProgrammingError(error) || error instanceof InvariantViolation) throw error
          this.#onExit(process, error as Error)
        },
      )
    })
  }

  /** Adds a broker log line to the trace. */
  log(level: string, fields: object, message: string): void {
    this.cluster.world.addTrace(this.id, () => `${level}: ${message} ${describeFields(fields)}`)
  }

  /** Kills the process immediately. The host keeps running. */
  kill(): void {
    if (this.process === null) return
    this.cluster.world.addTrace(this.id, () => 'is killed')
    this.#die()
    this.disk.onProcessExit()
  }

  /** Cuts the host's power. */
  losePower(): void {
    if (this.process === null) return
    this.cluster.world.addTrace(this.id, () => 'loses power')
    this.isPoweredOff = true
    this.#die()
    this.disk.losePower()
    for (const directory of this.disk.journal.id === null ? [] : this.#directories.values()) {
      const log = new DurableLog(this.disk.journal, directory)
      log.refresh()
      if (log.dependsOnJournal) this.cluster.journalCoverage.dependentReplicas++
    }
  }

  /** Shuts down gracefully. The process exits when the core has closed. */
  stop(): void {
    const { process, core } = this
    if (process === null || core === null || this.#stopping) {
      this.kill()
      return
    }
    this.#stopping = true
    this.cluster.world.addTrace(this.id, () => 'stops')
    process.runEvent(() => {
      core.close().then(
        () => this.#onExit(process, null),
        (error: unknown) => this.#onExit(process, error as Error),
      )
    })
  }

  /** Ends all faults of the host. */
  heal(): void {
    this.disk.heal()
    this.clock.setRate(1)
    this.process?.resume()
  }

  /** Open replicas, including that of the metadata log. */
  partitions(): Iterable<Partition> {
    const open = this.#isExiled ? [] : (this.#startingCore?.partitions() ?? [])
    if (this.#supersededGenerations.size === 0) return open
    return [...open].filter(
      (each) => each.describe().generation > (this.#supersededGenerations.get(groupOf(each)) ?? -1),
    )
  }

  /** The core, also while it is still starting; null while the broker is down. */
  get startingCore(): BrokerCore | null {
    return this.#startingCore
  }

  /** Whether it has an open replica in this Raft group. */
  holds(group: string): boolean {
    return [...this.partitions()].some((partition) => groupOf(partition) === group)
  }

  /** Whether its store has a replica of this Raft group, so that the group's directory is in use. */
  isAssigned(group: string): boolean {
    return this.disk.store.durableValue(group) !== null
  }

  /** Hides the current replica of a Raft group from the observer. */
  supersede(group: string): void {
    if (!this.#generations.has(group)) return
    this.markCorrupt(group)
    this.#supersededGenerations.set(group, this.#generations.get(group)!)
    this.observer.replicasChanged(this)
  }

  /** Hides the broker from the observer until {@link replaceHost} or {@link endExile}. */
  exile(): void {
    this.#isExiled = true
  }

  /** Like {@link exile}, for a broker that may be running. Its replicas count as lost. */
  exileWithReplicas(): void {
    this.markAllCorrupt()
    this.exile()
    this.observer.replicasChanged(this)
  }

  endExile(): void {
    this.#corruptGroups.clear()
    this.#isExiled = false
    this.observer.replicasChanged(this)
  }

  /** Gives a broker that is down an empty disk. */
  replaceHost(joinId: number | null): void {
    this.markAllCorrupt()
    this.#corruptGroups.clear()
    this.#supersededGenerations.clear()
    this.disk.wipe()
    this.joinId = joinId
    this.#isExiled = false
  }

  /** The broker's metadata image; null while it is down or has none. */
  image(): BrokerCore['image'] | null {
    return this.#isExiled ? null : (this.#startingCore?.image ?? null)
  }

  /** Returns the number of partitions that this broker serves as leader. */
  leaderCount(): number {
    return [...this.partitions()].filter((partition) => partition.state().kind === 'serving').length
  }

  /** The directory of a group's replica; null if there is none. */
  directoryOf(group: string): string | null {
    return this.#directories.get(group) ?? null
  }

  /** Replica directories, by group. */
  directories(): ReadonlyMap<string, string> {
    return this.#directories
  }

  /** Takes the place of a broker of an earlier cluster. Its replicas count as copies before they are opened. */
  continueFrom(earlier: SimBroker): void {
    this.startCount = earlier.startCount
    for (const [group, directory] of earlier.#directories) this.#directories.set(group, directory)
  }

  /** Records an opened replica. A replica of a later generation starts empty, so it clears the corruption mark. */
  onReplicaOpened(partition: Partition): void {
    const group = groupOf(partition)
    const { generation } = partition.describe()
    const parent = partition.topic === METADATA_TOPIC ? METADATA_DIRECTORY : TOPICS_DIRECTORY
    this.#directories.set(group, join(parent, `${partition.topic}-${partition.partition}`))
    if (generation > (this.#generations.get(group) ?? -1)) {
      assertInvariant(
        !this.#repairableGroups.has(group),
        'repaired-in-place',
        () => `broker ${this.id} has rebuilt ${group}, although each of its corrupt batches had an intact copy`,
      )
      this.#corruptGroups.delete(group)
      this.#flippedBits.forget(group)
    }
    this.#generations.set(group, generation)
  }

  /** Whether the replica was deliberately corrupted and has not been repaired or replaced since. */
  isCorrupt(group: string): boolean {
    return this.#isExiled || this.#corruptGroups.has(group) || this.journalFaults.isMisled(group)
  }

  /** Raft groups whose replica here is corrupt. */
  get corruptGroups(): ReadonlySet<string> {
    return this.#corruptGroups
  }

  /** Marks a replica as corrupt. Must be called before its bytes are destroyed. */
  markCorrupt(group: string): void {
    this.#corruptGroups.add(group)
    this.#corruptGenerations.set(group, this.#generations.get(group) ?? 0)
  }

  /**
   * Flips a bit of a replica's segment file. The replica counts as corrupt until the bit is repaired.
   * @param kind `repairable` if the replica must not be rebuilt.
   */
  flipBit(group: string, path: string, position: number, bit: number, kind: 'repairable' | 'any'): void {
    this.#corruptGroups.add(group)
    if (kind === 'repairable') this.#repairableGroups.add(group)
    this.#corruptGenerations.set(group, this.#generations.get(group) ?? 0)
    this.#flippedBits.flip(group, path, position, bit)
  }

  /** Kills the broker, because a file can be truncated only while no process has it open, and cuts a segment file. */
  cutFile(group: string, path: string, length: number): void {
    this.markCorrupt(group)
    this.kill()
    // A replay can restore the bytes. Without a journal, only a rebuild does.
    if (this.cluster.options.journal !== undefined) this.#flippedBits.recordCut(group, path, length)
    this.disk.fileSystem.truncateDurably(path, length)
  }

  /** Clears the marks of replicas that were repaired or have caught up, so that they are checked again. */
  clearRepaired(): void {
    this.disk.journal.refresh()
    this.journalFaults.update()
    for (const group of this.#flippedBits.takeRepaired()) {
      this.cluster.world.addTrace(this.id, () => `has repaired ${group}`)
      this.#corruptGroups.delete(group)
      this.#repairableGroups.delete(group)
      const generation = this.#generations.get(group) ?? 0
      if (this.#corruptGenerations.get(group) === generation) this.#corruptGenerations.set(group, generation - 1)
    }
  }

  markAllCorrupt(): void {
    for (const group of this.#directories.keys()) this.markCorrupt(group)
  }

  /** Marks the replicas as restored from an old copy. They count as lost only once the cluster replaces them. */
  markRolledBack(): void {
    this.#rolledBackGenerations = new Map(this.#generations)
  }

  /** Whether this generation of the replica, or a later one, was deliberately corrupted, even if since replaced. */
  wasCorrupted(group: string, generation: number): boolean {
    if (generation <= (this.#corruptGenerations.get(group) ?? -1)) return true
    if (this.journalFaults.mayLackBatches(group, generation)) return true
    return generation === this.#rolledBackGenerations.get(group) && this.#assignedGeneration(group) > generation
  }

  /** The generation of this broker's replica according to its metadata; -1 if that is unknown. */
  #assignedGeneration(group: string): number {
    const image = this.image()
    if (group === raftGroupKey(METADATA_TOPIC_ID, METADATA_PARTITION))
      return image?.brokers.get(this.id)?.metadataGeneration ?? -1
    for (const { topicId, partitions } of image?.topicsById.values() ?? []) {
      const match = partitions.find(({ partition }) => raftGroupKey(topicId, partition) === group)
      if (match !== undefined) return replicaOnBroker(match.replicas, this.id)?.generation ?? -1
    }
    return -1
  }

  /** Whether it is running, is registered, and has no corrupt replica. */
  isHealthy(): boolean {
    return this.core !== null && this.isRegistered && this.#corruptGroups.size === 0 && !this.journalFaults.isActive
  }

  /** The first offset on the replica's disk. */
  logStartOf(group: string): number {
    for (const partition of this.partitions()) {
      if (groupOf(partition) === group) return partition.localStartOffset
    }
    // The replica is still being opened.
    const directory = this.directoryOf(group)
    const names = directory === null ? [] : this.disk.fileSystem.namesIn(directory)
    return Number.parseInt(names.find((name) => name.endsWith('.log')) ?? '0', 10)
  }

  /** Returns the term and vote that would survive a power loss; null if none are stored. */
  durableVote(group: string): { readonly term: number; readonly vote: number | null } | null {
    return this.disk.durableRow(group)?.hardState ?? null
  }

  /** Whether the membership change that ends at offset `end` is stored so that it would survive a power loss. */
  hasDurableMembershipChange(group: string, end: number): boolean {
    const conf = this.disk.durableRow(group)?.conf ?? null
    return conf !== null && (conf.confPosition >= end || conf.pending.some((change) => change.end === end))
  }

  /** Returns the replica's flushed end offset as it is durably recorded in the store. */
  durableFlushedEnd(group: string): number {
    return this.disk.durableRow(group)?.flushedEnd ?? 0
  }

  #sharedSyncOptions(process: SimProcess): Omit<SyncQueueOptions, 'syncAll'> {
    const logger: SyncQueueOptions['logger'] = {
      info: (fields, message) => this.log('info', fields, message),
      warn: (fields, message) => {
        this.failedSharedSyncCount++
        this.log('warn', fields, message)
      },
    }
    return { ...SHARED_SYNC_THRESHOLDS, clock: this.clock.forProcess(process), logger }
  }

  /** Handles an exit that was not forced: a failed start, a disk failure, or a graceful shutdown. */
  #onExit(process: SimProcess, error: Error | null): void {
    if (this.process !== process) return
    const { world } = this.cluster
    world.addTrace(this.id, () => (error === null ? 'has stopped' : `exits: ${error.message}`))
    this.wasRemoved ||= isStratalogError(error, 'BROKER_DECOMMISSIONED')
    this.#die()
    this.disk.onProcessExit()
    world.after(RESTART_DELAY_MS, () => this.start())
  }

  #die(): void {
    if (this.process?.isWithinRound) this.cluster.journalCoverage.interruptedRounds++
    this.process?.die()
    this.process = null
    this.core = null
    this.#startingCore = null
    this.observer.replicasChanged(this)
  }
}

function describeFields(fields: object): string {
  return JSON.stringify(fields, (key, value: unknown) => {
    if (key === 'hint' || key === 'topicId') return undefined
    return value instanceof Error ? value.message : value
  })
}
