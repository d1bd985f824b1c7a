/**
 * The disk of a simulated broker: files and key-value store on one device, its speed, and its faults.
 *
 * Invariant: a power loss keeps all synced data, and an arbitrary part of the unsynced data. If a fault destroys synced
 * bytes, the affected replicas count as corrupt, and are not checked until they are repaired or replaced.
 */
import type { Random } from 'raft-ts/testing'
import type { GroupStateRow } from '../../replication/raft-group-state-store.ts'
import type { CheckpointStorage, StoreCheckpoint } from '../../storage/store-checkpoint.ts'
import type { SyncQueueOptions } from '../../storage/sync-queue.ts'
import type { CrashLoss } from '../disk/fake-disk.ts'
import { type DiskOperation, FakeFileSystem } from '../disk/fake-file-system.ts'
import { MemoryStore, type StoreStep } from '../disk/memory-store.ts'
import { JournalImage } from './journal/journal-image.ts'
import type { JournalCoverage } from './journal/journal-options.ts'
import type { SimProcess } from './sim-process.ts'
import type { World } from './world.ts'

/** The latency of a disk while no fault is active. */
export interface DiskSpeed {
  readonly syncMaxMs: number
  /** The probability that a read or a directory change is delayed. */
  readonly slowReadRate: number
}

/** A backup of a disk. */
export interface DiskCopy {
  readonly fileSystem: FakeFileSystem
  readonly store: MemoryStore
  readonly storeCheckpoint: StoreCheckpoint | null
  readonly directoryId: string
  readonly clusterId: string | null
}

const SLOW_SYNC_MAX_MS = 1500

export class SimDisk {
  fileSystem: FakeFileSystem = new FakeFileSystem()
  store: MemoryStore = new MemoryStore()
  /** An earlier state of {@link store}, to which rows may revert; null if none was copied. */
  olderStore: MemoryStore | null = null
  /** The content of the file `store-checkpoint`. */
  storeCheckpoint: StoreCheckpoint | null = null
  /** The id in the directory's meta.properties. */
  directoryId: string
  clusterId: string | null = null
  /** The kind of operation that fails with EIO until the process restarts; null = none. */
  failingOperation: DiskOperation | null = null
  /** The fraction of those operations that fail. Below 1, a retry may succeed. */
  failingRate = 1
  /** Syncs are slow until this time. */
  slowUntilMs = 0
  /** A fault that applies even after the disk was healed, until it is healed again; see disk-outage.ts. */
  outage: { readonly syncMs: number } | { readonly hangsUntilMs: number } | null = null
  /** No sync completes before this time. */
  #hangsUntilMs = 0
  /** The fraction of store operations that fail for lack of space; 0 = none. */
  #storeFullRate = 0
  /** A kind of key-value store operation, such as an append or a sync, that fails until `untilMs`. */
  #storeFault: { readonly step: StoreStep; readonly untilMs: number } | null = null
  readonly journalCoverage: JournalCoverage
  #journal: JournalImage | null = null
  readonly #world: World
  readonly #random: Random
  /** The random source for store faults. */
  readonly #storeRandom: Random
  readonly #speed: DiskSpeed
  #healed = false

  constructor(world: World, random: Random, storeRandom: Random, speed: DiskSpeed, journalCoverage: JournalCoverage) {
    this.journalCoverage = journalCoverage
    this.#world = world
    this.#random = random
    this.#storeRandom = storeRandom
    this.#speed = speed
    this.directoryId = this.#newId()
  }

  /** The durable content of the journal. */
  get journal(): JournalImage {
    if (this.#journal?.fileSystem !== this.fileSystem)
      this.#journal = new JournalImage(this.fileSystem, this.journalCoverage)
    return this.#journal
  }

  /** The stored state of a Raft group that would survive a power loss; null if there is none. */
  durableRow(group: string): GroupStateRow | null {
    const row = this.store.durableValue(group)
    return row === null ? null : (JSON.parse(row.toString()) as GroupStateRow)
  }

  /** Attaches the disk to a broker process. With `sharedSyncs`, one sync can cover many files, as `syncfs` does. */
  attach(process: SimProcess, sharedSyncs: Omit<SyncQueueOptions, 'syncAll'> | null): void {
    if (sharedSyncs !== null) this.fileSystem.shareSyncs(sharedSyncs)
    this.failingOperation = null
    const pause = (delayMs: number): Promise<void> | null => (delayMs === 0 ? null : process.sleep(delayMs))
    this.fileSystem.injectLatency = (operation, bytes) => pause(this.#delayMs(operation, bytes))
    this.fileSystem.shouldFail = (operation) =>
      operation === this.failingOperation && this.#random.next() < this.failingRate
    this.store.injectLatency = (sync) => pause(sync ? this.#drawSyncDelayMs() : 0)
    this.store.shouldFail = (step) => this.#storeFails(step)
    this.store.keptFractionAfterFailedSync = () => this.#storeRandom.pick([0, 0.5, 1])
  }

  checkpointStorage(): CheckpointStorage {
    return {
      read: async () => this.storeCheckpoint,
      replace: async (checkpoint) => {
        this.storeCheckpoint = checkpoint
      },
      advance: async (sequence) => {
        this.storeCheckpoint &&= { ...this.storeCheckpoint, sequence }
      },
    }
  }

  /** Leaves only `freeBytes` of space for files. Writes to the store then fail either half of the time or always. */
  fill(freeBytes: number): void {
    this.fileSystem.diskFullAfterBytes(freeBytes)
    this.#storeFullRate = this.#storeRandom.pick([0.5, 1])
  }

  /** Makes every read fail with EIO. */
  failReads(): void {
    this.failingOperation = 'read'
    this.failingRate = 1
  }

  clearDiskFull(): void {
    this.fileSystem.diskFullAfterBytes(Number.POSITIVE_INFINITY)
    this.fileSystem.resizeDisk(Number.POSITIVE_INFINITY)
    this.#storeFullRate = 0
  }

  /**
   * Makes syncs hang for `forMs`. Then write-back fails once, and the disk works again. The failure affects all, some
   * or none of the files with unsynced changes; "none" simulates an error in another program's file. Returns false if
   * the disk is already hanging.
   */
  hangThenFail(forMs: number): boolean {
    if (this.#hangsUntilMs > this.#world.now) return false
    this.#hangsUntilMs = this.#world.now + forMs
    const affectedFraction = this.#random.pick([1, 1, 0.5, 0])
    this.#world.after(forMs, () => {
      if (!this.#healed) this.fileSystem.failWriteBack(() => this.#random.next() < affectedFraction)
    })
    return true
  }

  /** Makes the store's appends or its syncs fail for `forMs`. The first such operation after that fails too. */
  failStore(forMs: number): void {
    const step = this.#storeRandom.pick<StoreStep>(['append', 'append', 'sync'])
    this.#storeFault = { step, untilMs: this.#world.now + forMs }
  }

  /** Ends all faults. */
  heal(): void {
    this.#healed = true
    this.outage = null
    this.failingOperation = null
    this.slowUntilMs = 0
    this.#storeFault = null
    this.clearDiskFull()
  }

  /** Shrinks the disk until only the fraction `freeFraction` of it is free. */
  shrinkToFreeFraction(freeFraction: number): void {
    const { fileSystem } = this
    let usedBytes = 0
    for (const path of fileSystem.paths) usedBytes += fileSystem.inode(path)?.content.length ?? 0
    fileSystem.resizeDisk(Math.ceil(usedBytes / (1 - freeFraction)))
  }

  /** Handles a process exit. The host keeps running, so no data is lost. */
  onProcessExit(): void {
    this.store = this.store.kill()
  }

  losePower(): void {
    this.fileSystem = this.fileSystem.crash(this.#randomLoss())
    this.store = this.store.crash(this.#random.pick([0, 0.5, 1]))
  }

  wipe(): void {
    this.fileSystem = new FakeFileSystem()
    this.store = new MemoryStore()
    this.olderStore = null
    this.storeCheckpoint = null
    this.directoryId = this.#newId()
    this.clusterId = null
  }

  /** A backup of what is durable now. */
  copy(): DiskCopy {
    const { directoryId, clusterId, storeCheckpoint } = this
    return {
      fileSystem: this.fileSystem.crash({ keep: 'none' }),
      store: this.store.durableCopy(),
      storeCheckpoint,
      directoryId,
      clusterId,
    }
  }

  /** Replaces the content by a backup. */
  restore(copy: DiskCopy): void {
    this.fileSystem = copy.fileSystem.crash({ keep: 'all' })
    this.store = copy.store.durableCopy()
    this.olderStore = null
    this.storeCheckpoint = copy.storeCheckpoint
    this.directoryId = copy.directoryId
    this.clusterId = copy.clusterId
  }

  #randomLoss(): CrashLoss {
    const seed = this.#random.below(2 ** 31)
    return this.#random.pick<CrashLoss>([
      { keep: 'none' },
      { keep: 'random', seed },
      { keep: 'torn', bytes: this.#random.next() * 0.99 },
      { keep: 'sectors', seed },
      { keep: 'sectors', seed, each: true },
      { keep: 'all' },
    ])
  }

  #delayMs(operation: DiskOperation, bytes: number): number {
    switch (operation) {
      case 'sync':
        return this.#drawSyncDelayMs()
      case 'write':
        return 1 + Math.floor(bytes / 1_000_000)
      default:
        return this.#random.chance(this.#healed ? 0 : this.#speed.slowReadRate) ? this.#random.between(1, 5) : 0
    }
  }

  #drawSyncDelayMs(): number {
    const { outage } = this
    if (outage !== null) return 'syncMs' in outage ? outage.syncMs : Math.max(1, outage.hangsUntilMs - this.#world.now)
    if (this.#healed) return 1
    if (this.#hangsUntilMs > this.#world.now) return this.#hangsUntilMs - this.#world.now + this.#random.between(1, 5)
    if (this.slowUntilMs > this.#world.now) return this.#random.between(1, SLOW_SYNC_MAX_MS)
    return this.#random.between(1, this.#speed.syncMaxMs)
  }

  #storeFails(step: StoreStep): boolean {
    if ((step === 'append' || step === 'reopen') && this.#storeFullRate > 0)
      return this.#storeRandom.next() < this.#storeFullRate
    const fault = this.#storeFault
    if (fault === null || fault.step !== step) return false
    if (fault.untilMs <= this.#world.now) this.#storeFault = null
    return true
  }

  #newId(): string {
    return `folder-${this.#random.below(2 ** 31).toString(16)}`
  }
}
