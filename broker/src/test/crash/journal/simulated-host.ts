/** One run of a broker's logs and their journal on a fake disk. */
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { CommitLoop } from '../../../log/commit-loop.ts'
import { Journal } from '../../../log/journal/journal.ts'
import type { JournalLimits } from '../../../log/journal/journal-limits.ts'
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../../../log/log-config.ts'
import type { PartitionLogOptions } from '../../../log/log-core.ts'
import { OpenFileCache } from '../../../log/open-file-cache.ts'
import { PartitionLog } from '../../../log/partition-log.ts'
import { sleepOn } from '../../../runtime/clock.ts'
import { Histogram } from '../../../runtime/histogram.ts'
import { Semaphore } from '../../../runtime/semaphore.ts'
import type { FakeFileSystem } from '../../../testing/disk/fake-file-system.ts'

export const TOPICS_DIRECTORY = '/data/topics'
export const JOURNAL_PATH = '/data/journal'

/** So small that a few writes fill the ring, and an entry may need two blocks. */
const LIMITS: JournalLimits = {
  capacityBytes: 8 * 4096,
  entryBytesMax: 5000,
  unsyncedBytesMax: 6000,
  demandCount: 2,
  lapMs: 4000,
  pauseMs: 60_000,
}

export const CONFIG: LogConfig = {
  ...DEFAULT_LOG_CONFIG,
  segmentBytesMax: 12_000,
  checkpointIntervalBytes: 9000,
  writeGroupBytesMax: 6000,
  inlineWriteBytesMax: 1000,
  retentionMs: -1,
  backgroundSyncDelayMs: 5,
  diskFullRetryMs: 20,
}

export interface HostOptions {
  readonly random: () => number
  readonly userCountMax?: number
  readonly capacityBytes?: number
  readonly demandCount?: number
  /** The directory of a log that is known to have records. */
  readonly writtenLog?: string
  /** Default: the journal may be created. */
  readonly prepare?: () => Promise<boolean>
}

export class SimulatedHost {
  readonly clock: ManualClock = new ManualClock()
  readonly disk: FakeFileSystem
  readonly journal: Journal
  /** Whether the journal was found to be corrupt at startup. */
  isJournalCorrupt = false
  /** Admits the syncs of segments, but not those of the journal. */
  readonly flusher: Semaphore = new Semaphore(2, { clock: this.clock, times: new Histogram() })
  readonly #openFiles: OpenFileCache
  readonly #commitLoop = new CommitLoop()

  constructor(
    disk: FakeFileSystem,
    { random, userCountMax = 8, prepare = async () => true, writtenLog, ...limits }: HostOptions,
  ) {
    this.disk = disk
    // Files are closed as soon as they have no lease.
    this.#openFiles = new OpenFileCache({ fileSystem: disk, openFilesMax: 1 })
    const ignore = (): void => undefined
    this.journal = new Journal({
      fileSystem: disk,
      topicsDirectory: TOPICS_DIRECTORY,
      flusher: this.flusher,
      clock: this.clock,
      randomBytes: (count) => Buffer.from(Array.from({ length: count }, () => Math.floor(random() * 256))),
      commitLoop: this.#commitLoop,
      sleep: (ms) => sleepOn(this.clock, ms),
      userCountMax,
      prepare,
      onCorrupt: async () => {
        this.isJournalCorrupt = true
      },
      findAbsentReplica: async () => (writtenLog === undefined || (await disk.exists(writtenLog)) ? null : writtenLog),
      logger: { info: ignore, warn: ignore, error: ignore },
      limits: { ...LIMITS, ...limits },
    })
  }

  open(
    directory: string,
    config: Partial<LogConfig> = {},
    extra: Partial<PartitionLogOptions> = {},
  ): Promise<PartitionLog> {
    return PartitionLog.open({
      directory,
      fileSystem: this.disk,
      config: { ...CONFIG, ...config },
      flusher: this.flusher,
      openFiles: this.#openFiles,
      commitLoop: this.#commitLoop,
      journal: this.journal,
      clock: this.clock,
      ...extra,
    })
  }
}
