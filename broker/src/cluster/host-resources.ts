/**
 * Monitors the host resources that a broker can run out of: disk space, file handles and memory. During a shortage
 * it retries file operations, frees disk space and cached files, and reports a health problem. It also watches the disk
 * for faults.
 */
import { type DiskWatch, watchedFileSystem } from '../storage/disk-watch.ts'
import type { Shortage } from '../storage/file-system.ts'
import { RetryingFileSystem } from '../storage/retrying-file-system.ts'
import type { HostProblems } from './broker-report.ts'
import { ClusterDiskSpace, type ClusterDiskSpaceOptions } from './cluster-disk-space.ts'
import type { BrokerReport, DiskSpaceForecast } from './cluster-types.ts'
import { DiskForecast, SAMPLE_INTERVAL_MS } from './disk-forecast.ts'
import { DiskHealth, describeDiskFault } from './disk-health.ts'
import { SpaceReclaimer, type SpaceReclaimerOptions } from './space-reclaimer.ts'

export interface HostResourcesOptions extends ClusterDiskSpaceOptions {
  /** It already tracks the writes of the key-value store. */
  readonly diskWatch: DiskWatch
  /** Closes files that are kept open only as a cache. */
  readonly closeIdleFiles: () => void
}

const SHORTAGE_MESSAGES: Readonly<Record<Exclude<Shortage, 'disk'>, string>> = {
  files: 'it has too few file handles and is retrying: raise the limit of open files (`ulimit -n`, LimitNOFILE)',
  memory: 'it is out of memory and is retrying: give the host or its container more memory',
}

export class HostResources {
  /** The file system, wrapped so that it retries operations during a shortage. */
  readonly files: RetryingFileSystem
  /** Tracks the free disk space of this broker and of the others. */
  readonly diskSpace: ClusterDiskSpace
  readonly diskHealth: DiskHealth
  readonly #options: HostResourcesOptions
  readonly #forecast = new DiskForecast()
  readonly #stopSampling: () => void
  #reclaimer: SpaceReclaimer | null = null
  #shortageMessage: string | null = null

  constructor(options: HostResourcesOptions) {
    const { clock, closeIdleFiles, logger } = options
    const fileSystem = watchedFileSystem(options.fileSystem, options.diskWatch)
    this.#options = options
    this.files = new RetryingFileSystem({
      fileSystem,
      clock,
      closeUnusedFiles: closeIdleFiles,
      onShortage: (shortage, err) => {
        this.#shortageMessage = shortage === null ? null : SHORTAGE_MESSAGES[shortage]
        if (this.#shortageMessage === null) logger.info({}, 'files can be opened again')
        else logger.error({ err }, this.#shortageMessage)
      },
    })
    this.diskSpace = new ClusterDiskSpace(options)
    this.diskHealth = new DiskHealth({ ...options, fileSystem, diskSpace: this.diskSpace })
    this.#stopSampling = clock.every(SAMPLE_INTERVAL_MS, () => {
      const { space } = this.diskSpace
      if (space !== null) this.#forecast.add(clock.monotonicMs(), space.freeBytes)
    })
  }

  startReclaimingSpace(options: Omit<SpaceReclaimerOptions, 'hasCapacity' | 'clock' | 'logger'>): void {
    const { brokerId, clock, logger } = this.#options
    this.#reclaimer = new SpaceReclaimer({
      ...options,
      clock,
      logger,
      hasCapacity: () => this.diskSpace.acceptsRecords(brokerId),
    })
  }

  /** The `disk` field of this broker's report; omitted while the disk space is unknown. */
  get disk(): Pick<BrokerReport, 'disk'> {
    return this.diskSpace.space === null ? {} : { disk: this.diskSpace.space }
  }

  /** The current problems of the disk, and the forecast of its free space (`room`). */
  get diskProblems(): Pick<HostProblems, 'disk' | 'room' | 'diskFault'> {
    const { fault } = this.diskHealth
    const disk = [...this.diskSpace.problems(), ...(fault === null ? [] : [describeDiskFault(fault)])]
    return { disk, room: this.#diskForecast(), diskFault: fault ?? undefined }
  }

  #diskForecast(): DiskSpaceForecast | null {
    if (this.diskSpace.space === null) return null
    const fullInMs = this.#forecast.msUntilFull(this.diskSpace.reserveBytes)
    return { ...this.diskSpace.level, fullAtMs: fullInMs === null ? null : this.#options.clock.nowMs() + fullInMs }
  }

  /** Returns shortages of file handles or memory, one sentence each. */
  shortages(): readonly string[] {
    return this.#shortageMessage === null ? [] : [this.#shortageMessage]
  }

  /** Makes opening a file fail immediately if no handle is free, so that a shutdown cannot wait indefinitely. */
  stopRetrying(): void {
    this.files.close()
  }

  async stop(): Promise<void> {
    this.#stopSampling()
    await this.#reclaimer?.stop()
    await this.diskSpace.stop()
  }
}
