/**
 * Injects faults into a simulated cluster, one after another and each for a limited time. The simulation's seed
 * determines which kinds of faults are enabled.
 *
 * Invariant: the cluster must survive every fault. Disks lose only unsynced data, except on one chosen broker, whose
 * synced data may be corrupted too. That broker holds a minority of every partition's replicas, and its disk is not
 * corrupted again until the corrupt replicas have been repaired or replaced. `scattered-flips` is the exception.
 */

import { lastOffsetOf, sizeOf } from '@stratalog/proto/records'
import { bridge, halves, isolate, oneWay, type Random, ring } from 'raft-ts/testing'
import { ClockJumps } from './clock-jumps.ts'
import { arePromisesKeptByOthers, isCopyRecognized, promisesOf, registeredRuns } from './disk-rollback.ts'
import type { JournalFaultKind } from './journal/journal-faults.ts'
import { withRowsLost } from './lost-rows.ts'
import { MoveInterrupter } from './move-interrupter.ts'
import type { Operator } from './operator.ts'
import type { BrokerFaultKind, PeerLink } from './options.ts'
import { flipScatteredBits } from './scattered-corruption.ts'
import type { SimBroker } from './sim-broker.ts'
import type { SimCluster } from './sim-cluster.ts'
import type { DiskCopy } from './sim-disk.ts'
import { isSiteFault } from './sites/site-options.ts'
import type { SiteRun } from './sites/site-run.ts'
import type { TieredRun } from './tiering/tiered-run.ts'
import { isTieringFault } from './tiering/tiering-options.ts'

type BrokerFault =
  | 'kill'
  | 'restart'
  | 'power-loss'
  | 'stall'
  | 'slow-disk'
  | 'failing-disk'
  | 'hanging-disk'
  | 'full-disk'
  | 'failing-store'
  | 'skew'

const JOURNAL_FAULT_MOMENTS = [
  'running',
  'before-failed-write-back',
  'before-power-loss',
  'after-power-loss',
  'after-power-loss-of-all',
] as const

/** How long a broker stays down for the others to catch up with it, and how often that is checked, in ms. */
const CATCH_UP_WAIT_MS = 5000
const CATCH_UP_POLL_MS = 100

/** Injects faults until it is stopped. */
export class Nemesis {
  readonly #cluster: SimCluster
  readonly #operator: Operator
  readonly #tiered: TieredRun | null
  readonly #sites: SiteRun | null
  readonly #random: Random
  /** Null unless the run has the fault `interrupted-move`. */
  readonly moves: MoveInterrupter | null
  readonly #clockJumps: ClockJumps
  /** Faults that took effect, by kind. */
  readonly counts: Map<BrokerFaultKind, number> = new Map()
  /** The broker whose disk may destroy synced bytes. */
  readonly #corruptibleBroker: SimBroker
  /** A backup of that disk, and the broker's run ids (one per process start) that were registered at the time. */
  #backup: { readonly copy: DiskCopy; readonly runs: readonly string[] } | null = null
  #running = true
  /** Identifies the current network partition, so that the timer of an earlier partition does not heal this one. */
  #networkPartitionId = 0

  constructor(cluster: SimCluster, operator: Operator, tiered: TieredRun | null, sites: SiteRun | null = null) {
    this.#sites = sites
    this.#cluster = cluster
    this.#operator = operator
    this.#tiered = tiered
    this.moves = cluster.options.faults.includes('interrupted-move') ? new MoveInterrupter(cluster, operator) : null
    this.#clockJumps = new ClockJumps(cluster)
    this.#random = cluster.world.random(107)
    this.#corruptibleBroker = cluster.brokers.get(this.#random.between(1, cluster.options.brokerCount))!
  }

  start(): void {
    const { world, options } = this.#cluster
    world.after(this.#random.between(1, 2 * options.faultEveryMs), () => {
      if (!this.#running) return
      const kind = this.#random.pick(options.faults)
      if (this.#inject(kind)) {
        this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1)
        world.addTrace(null, () => `---- ${kind}`)
      }
      this.start()
    })
  }

  /** Stops injecting faults. The recovery phase ends the faults that are still active. */
  stop(): void {
    this.#running = false
    this.#clockJumps.end()
    this.#networkPartitionId++
  }

  /** Returns whether the fault had an effect. */
  #inject(kind: BrokerFaultKind): boolean {
    if (isSiteFault(kind)) return this.#sites?.inject(kind) ?? false
    if (isTieringFault(kind)) return this.#tiered?.inject(kind) ?? false
    switch (kind) {
      case 'power-loss-all':
        return this.#cutPowerToAll()
      case 'wipe':
      case 'old-copy':
      case 'bit-flip':
      case 'cut-file':
      case 'lost-rows':
        return this.#injectDiskFault(kind)
      case 'deleted-journal':
      case 'corrupt-journal':
        return this.#destroyJournal(kind)
      case 'scattered-flips':
        return flipScatteredBits(this.#cluster, this.#random)
      case 'loss':
        return this.#degradeLinks({ loss: this.#random.pick([0.05, 0.2, 0.5]) })
      case 'delay':
        return this.#degradeLinks({
          delayMaxMs: this.#random.pick([100, 500, 1500]),
          reorders: this.#random.chance(0.5),
        })
      case 'duplication':
        return this.#degradeLinks({ duplication: this.#random.pick([0.2, 0.7]), reorders: true })
      case 'slow-line':
        return this.#degradeLinks({ bytesPerSecond: this.#random.pick([20_000, 100_000, 500_000]) })
      case 'topics':
        return this.#operator.changeTopics()
      case 'move':
        return this.#operator.moveRandomPartition()
      case 'interrupted-move':
        return this.moves!.inject()
      case 'drain':
        return this.#operator.toggleDrain()
      case 'transfer':
        return this.#operator.transferRandomLeadership()
      case 'balance':
        return this.#operator.balance()
      case 'clock-jump':
        return this.#clockJumps.inject()
      case 'flapping':
        return this.#flap()
      case 'isolate':
      case 'halves':
      case 'ring':
      case 'bridge':
      case 'one-way':
        return this.#partitionNetwork(kind, this.#random.between(500, 6000))
      default:
        return this.#injectBrokerFault(kind)
    }
  }

  /** Picks a random broker that is running and not paused, with a preference for leaders. */
  #pickVictim(): SimBroker | null {
    const brokers = this.#cluster.running().filter(({ process }) => process?.isPaused === false)
    if (brokers.length === 0) return null
    const leading = brokers.filter((broker) => broker.leaderCount() > 0)
    return leading.length > 0 && this.#random.chance(0.4) ? this.#random.pick(leading) : this.#random.pick(brokers)
  }

  #injectBrokerFault(kind: BrokerFault): boolean {
    const broker = this.#pickVictim()
    if (broker === null) return false
    const { world } = this.#cluster
    const random = this.#random
    const downMs = random.pick([0, 50, 500, 3000, 8000]) + random.below(200)
    switch (kind) {
      case 'kill':
      case 'power-loss':
        this.#crash(broker, kind, downMs)
        return true
      case 'restart':
        broker.stop()
        break
      case 'stall':
        broker.process?.pause()
        world.after(random.between(100, 5000), () => broker.process?.resume())
        return true
      case 'slow-disk':
        broker.disk.slowUntilMs = world.now + random.between(500, 6000)
        return true
      case 'failing-disk':
        broker.disk.failingOperation = random.pick(['sync', 'sync', 'write', 'read'])
        broker.disk.failingRate = random.pick([1, 1, 0.5])
        // Either the fault passes and the broker recovers, or an operator restarts it.
        if (random.chance(0.5)) {
          world.after(random.between(500, 5000), () => {
            broker.disk.failingOperation = null
          })
          return true
        }
        world.after(random.between(500, 5000), () => {
          if (this.#running && broker.disk.failingOperation !== null && broker.process !== null) broker.kill()
          this.#startLater(broker, downMs)
        })
        return true
      case 'hanging-disk':
        // The range covers three cases: the hang ends before a shared sync (`syncfs`) times out, soon after that
        // timeout, or after the period in which the broker then avoids shared syncs.
        return broker.disk.hangThenFail(random.between(500, 10_000))
      case 'full-disk':
        // Either writes start failing without warning, or the broker sees the free space shrink and keeps a reserve.
        if (random.chance(0.5)) broker.disk.fill(random.pick([0, 1, 500, 20_000]))
        else broker.disk.shrinkToFreeFraction(random.pick([0.01, 0.1, 0.2, 0.35]))
        world.after(random.between(500, 5000), () => broker.disk.clearDiskFull())
        return true
      case 'failing-store':
        broker.disk.failStore(random.between(0, 3000))
        return true
      case 'skew':
        this.#skewClock(broker)
        return true
    }
    this.#startLater(broker, downMs)
    return true
  }

  /** Half of the crashes wait until a round has sent its messages and has not written, which few would hit by chance. */
  #crash(broker: SimBroker, kind: 'kill' | 'power-loss', downMs: number): void {
    const crash = (): void => {
      if (!this.#running) return
      if (kind === 'kill') broker.kill()
      else broker.losePower()
      this.#startLater(broker, downMs)
    }
    if (this.#cluster.options.journal !== undefined && this.#random.chance(0.5)) broker.process!.interruptRound(crash)
    else crash()
  }

  #startLater(broker: SimBroker, delayMs: number): void {
    this.#cluster.world.after(delayMs, () => broker.start())
  }

  #cutPowerToAll(): boolean {
    const running = this.#cluster.running()
    for (const broker of running) {
      broker.losePower()
      this.#startLater(broker, this.#random.below(1500))
    }
    return running.length > 0
  }

  #skewClock(broker: SimBroker): void {
    const { world } = this.#cluster
    broker.clock.setRate(this.#random.pick([0.5, 0.8, 1.25, 2]))
    if (this.#random.chance(0.5)) broker.clock.shift(this.#random.pick([-3_600_000, -5000, 5000, 3_600_000]))
    world.after(this.#random.between(500, 8000), () => broker.clock.setRate(1))
  }

  /** Destroys synced data on the chosen broker's disk, and restarts the broker with what remains. */
  #injectDiskFault(kind: 'wipe' | 'old-copy' | 'bit-flip' | 'cut-file' | 'lost-rows'): boolean {
    const broker = this.#corruptibleBroker
    const random = this.#random
    if (!broker.isHealthy() || this.#holdsIrreplaceableReplica(broker)) return false
    if (kind === 'old-copy' && this.#backup === null) {
      this.#backup = { copy: broker.disk.copy(), runs: registeredRuns(this.#cluster, broker) }
      return false
    }
    switch (kind) {
      case 'wipe':
        broker.kill()
        broker.markAllCorrupt()
        broker.disk.wipe()
        break
      case 'old-copy':
        if (!isCopyRecognized(this.#cluster, broker, this.#backup!.runs)) return this.#restoreUnrecognizedCopy(broker)
        broker.kill()
        broker.markAllCorrupt()
        broker.disk.restore(this.#backup!.copy)
        this.#backup = null
        break
      case 'lost-rows':
        if (!this.#loseRows(broker)) return false
        break
      case 'bit-flip':
      case 'cut-file': {
        const file = this.#pickLogFile(broker)
        if (file === null) return false
        const { length } = file
        if (kind === 'bit-flip') {
          broker.flipBit(file.group, file.path, random.below(length), random.below(8), 'any')
          if (random.chance(0.5)) return true
          broker.kill()
        } else broker.cutFile(file.group, file.path, random.below(length))
        break
      }
    }
    this.#startLater(broker, random.below(3000))
    return true
  }

  /** Destroys the journal of the chosen broker: while it runs, or after a power loss of its host or of all hosts. */
  #destroyJournal(kind: JournalFaultKind): boolean {
    const broker = this.#corruptibleBroker
    const { journalFaults } = broker
    const random = this.#random
    if (!broker.isHealthy() || this.#holdsIrreplaceableReplica(broker) || !journalFaults.isJournalInUse) return false
    const moment = random.pick(JOURNAL_FAULT_MOMENTS)
    const losePower = (): void => {
      broker.losePower()
      this.#startLater(broker, random.below(3000))
    }
    if (moment === 'after-power-loss') losePower()
    else if (moment === 'after-power-loss-of-all') this.#cutPowerToAll()
    else if (moment === 'before-failed-write-back') broker.disk.hangThenFail(random.between(1, 1000))
    // The broker may not have noticed the fault by then.
    else if (moment === 'before-power-loss')
      this.#cluster.world.after(random.below(600), () => {
        if (this.#running) losePower()
      })
    journalFaults.inject(kind, random)
    return true
  }

  /**
   * Whether the broker holds a replica of a partition that has, or is moving to, fewer than three replicas and so must
   * not lose any. Topics have so few if they are created before the third broker has ever started.
   */
  #holdsIrreplaceableReplica({ id }: SimBroker): boolean {
    return this.#cluster.running().some((other) => {
      const partitions = [...(other.image()?.topicsById.values() ?? [])].flatMap((topic) => topic.partitions)
      const replicaSets = partitions.flatMap(({ replicas, target }) => [replicas, target ?? []])
      return replicaSets.some((replicas) => replicas.length < 3 && replicas.some(({ brokerId }) => brokerId === id))
    })
  }

  /**
   * Stops the broker, and restores the backup as soon as the others have caught up with it. Its replicas then differ
   * from lagging ones only in what their leaders remember, so they do not count as corrupt.
   */
  #restoreUnrecognizedCopy(broker: SimBroker): boolean {
    const { world } = this.#cluster
    const promises = promisesOf(broker)
    if (promises === null) return false
    const { copy } = this.#backup!
    const deadlineMs = world.now + CATCH_UP_WAIT_MS
    this.#backup = null
    broker.kill()
    const { startCount } = broker
    const poll = (): void => {
      if (broker.startCount !== startCount) return
      if (arePromisesKeptByOthers(this.#cluster, promises)) {
        world.addTrace(broker.id, () => 'is restored from a copy that no broker recognizes as old')
        broker.markRolledBack()
        broker.disk.restore(copy)
      } else if (world.now < deadlineMs) {
        world.after(CATCH_UP_POLL_MS, poll)
        return
      }
      broker.start()
    }
    world.after(this.#random.below(1000), poll)
    return true
  }

  /** Kills the broker, and silently drops or reverts rows of its store. Every other call only copies the store. */
  #loseRows(broker: SimBroker): boolean {
    const { disk } = broker
    const older = disk.olderStore
    disk.olderStore = older === null ? disk.store.durableCopy() : null
    const store = older === null ? null : withRowsLost(disk.store, older, this.#random)
    if (store === null) return false
    broker.kill()
    broker.markAllCorrupt()
    disk.store = store
    return true
  }

  /**
   * Picks a log file of the broker. `length` is the number of leading bytes that are known to be flushed and are
   * synced in the file itself. Only those
   * may be corrupted, because corruption in later bytes would look like a torn write.
   */
  #pickLogFile(broker: SimBroker): { readonly path: string; readonly group: string; readonly length: number } | null {
    const files = [...broker.directories()].flatMap(([group, directory]) =>
      broker.disk.fileSystem
        .namesIn(directory)
        .filter((name) => name.endsWith('.log'))
        .map((name) => `${directory}/${name}`)
        .map((path) => ({ path, group, length: this.#flushedLength(broker, group, path) }))
        .filter(({ length }) => length > 0),
    )
    return files.length === 0 ? null : this.#random.pick(files)
  }

  #flushedLength(broker: SimBroker, group: string, path: string): number {
    const bytes = broker.disk.fileSystem.contentOf(path)
    const flushedEnd = broker.durableFlushedEnd(group)
    const syncedBytes = Math.min(bytes.length, broker.disk.fileSystem.inode(path)!.durable.length)
    let length = 0
    while (length < syncedBytes && lastOffsetOf(bytes, length) < flushedEnd) length += sizeOf(bytes, length)
    return Math.min(length, syncedBytes)
  }

  #degradeLinks(change: Partial<PeerLink>): boolean {
    const { network, world, options } = this.#cluster
    network.setConditions({ ...options.link, ...change })
    world.after(this.#random.between(500, 6000), () => {
      if (this.#running) network.setConditions(options.link)
    })
    return true
  }

  #flap(): boolean {
    const shape = this.#random.pick(['isolate', 'halves', 'one-way'] as const)
    const times = this.#random.between(2, 6)
    const periodMs = Math.round(1000 * (0.5 + 1.5 * this.#random.next()))
    for (let i = 0; i < times; i++) {
      this.#cluster.world.after(i * periodMs, () => {
        if (this.#running) this.#partitionNetwork(shape, periodMs >> 1)
      })
    }
    return true
  }

  #partitionNetwork(kind: 'isolate' | 'halves' | 'ring' | 'bridge' | 'one-way', durationMs: number): boolean {
    const { network, world, brokers } = this.#cluster
    const random = this.#random
    const ids = [...brokers.keys()]
    network.heal()
    const cut = (from: number, to: number): void => network.cut(from, to)
    const victim = this.#pickVictim()?.id ?? ids[0]!
    if (kind === 'isolate') isolate(ids, victim, cut)
    else if (kind === 'halves') halves(ids, random, cut)
    else if (kind === 'ring') ring(ids, random, cut)
    else if (kind === 'bridge') bridge(ids, random, cut)
    else oneWay(ids, victim, random, cut)
    const partition = ++this.#networkPartitionId
    world.after(durationMs, () => {
      if (this.#networkPartitionId === partition) network.heal()
    })
    return true
  }
}
