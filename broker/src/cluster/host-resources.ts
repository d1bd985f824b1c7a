/**
 * Monitors the host resources that a broker can run out of: disk space, file handles and memory. During a shortage
 * it retries file operations, frees disk space and cached files, and reports a health problem.
 */
import type { FileSystem, Shortage } from '../storage/file-system.ts'
import { RetryingFileSystem } from '../storage/retrying-file-system.ts'
import type { HostProblems } from './broker-report.ts'
import { ClusterDiskSpace, type ClusterDiskSpaceOptions } from './cluster-disk-space.ts'
import type { BrokerReport, DiskSpaceForecast } from './cluster-types.ts'
import { DiskForecast, SAMPLE_INTERVAL_MS } from './disk-forecast.ts'
import { SpaceReclaimer, type SpaceReclaimerOptions } from './space-reclaimer.ts'

export interface HostResourcesOptions extends ClusterDiskSpaceOptions {
  /** Closes files that are kept open only as a cache. */
  readonly closeIdleFiles: () => void
}

const SHORTAGE_MESSAGES: Readonly<Record<Exclude<Shortage, 'disk'>, string>> = {
  files: 'it has too few file handles and is retrying: raise the limit of open files (`ulimit -n`, LimitNOFILE)',
  memory: 'it is out of memory and is retrying: give the host or its container more memory',
}

export class HostResources {
  readonly files: FileSystem
  /** Tracks the free disk space of this broker and of the others. */
  readonly room: ClusterDiskSpace
  readonly #options: HostResourcesOptions
  readonly #retryingFiles: RetryingFileSystem
  readonly #forecast = new DiskForecast()
  readonly #stopSampling: () => void
  #reclaimer: SpaceReclaimer | null = null
  #shortageMessage: string | null = null

  constructor(options: HostResourcesOptions) {
    const { fileSystem, clock, closeIdleFiles, logger } = options
    this.#options = options
    this.#retryingFiles = new RetryingFileSystem({
      fileSystem,
      clock,
      release: closeIdleFiles,
      onShortage: (shortage, err) => {
        this.#shortageMessage = shortage === null ? null : SHORTAGE_MESSAGES[shortage]
        if (this.#shortageMessage === null) logger.info({}, 'files can be opened again')
        else logger.error({ err }, this.#shortageMessage)
      },
    })
    this.files = this.#retryingFiles
    this.room = new ClusterDiskSpace(options)
    this.#stopSampling = clock.every(SAMPLE_INTERVAL_MS, () => {
      const { space } = this.room
      if (space !== null) this.#forecast.add(clock.monotonicMs(), space.freeBytes)
    })
  }

  startReclaimingSpace(options: Omit<SpaceReclaimerOptions, 'hasRoom' | 'clock' | 'logger'>): void {
    const { brokerId, clock, logger } = this.#options
    this.#reclaimer = new SpaceReclaimer({
      ...options,
      clock,
      logger,
      hasRoom: () => this.room.acceptsRecords(brokerId),
    })
  }

  get disk(): Pick<BrokerReport, 'disk'> {
    return this.room.space === null ? {} : { disk: this.room.space }
  }

  get diskProblems(): Pick<HostProblems, 'disk' | 'room'> {
    return { disk: this.room.problems(), room: this.#diskForecast() }
  }

  #diskForecast(): DiskSpaceForecast | null {
    if (this.room.space === null) return null
    const fullInMs = this.#forecast.fullInMs(this.room.reserveBytes)
    return { ...this.room.level, fullAtMs: fullInMs === null ? null : this.#options.clock.nowMs() + fullInMs }
  }

  /** Returns shortages of file handles or memory, one sentence each. */
  shortages(): readonly string[] {
    return this.#shortageMessage === null ? [] : [this.#shortageMessage]
  }

  /** Makes opening a file fail immediately if no handle is free, so that a shutdown cannot wait indefinitely. */
  endWaiting(): void {
    this.#retryingFiles.close()
  }

  async stop(): Promise<void> {
    this.#stopSampling()
    await this.#reclaimer?.stop()
    await this.room.stop()
  }
}
