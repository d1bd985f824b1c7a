/** A partition log on a fake disk, with a clock that tests set. */
import { DEFAULT_LOG_CONFIG, type LogConfig } from '../log/log-config.ts'
import type { LogState, PartitionLogOptions } from '../log/log-core.ts'
import { LogError } from '../log/log-errors.ts'
import { OpenFileCache } from '../log/open-file-cache.ts'
import { PartitionLog } from '../log/partition-log.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { dataBatch } from './batches.ts'
import { FakeFileSystem } from './disk/fake-file-system.ts'

export const DIRECTORY = '/data/t-0'
export const LOG_FILE: string = `${DIRECTORY}/00000000000000000000.log`

export interface LogFixture {
  fileSystem: FakeFileSystem
  /** The state changes that the log has reported, in order. */
  readonly states: LogState['kind'][]
  /** The reason for each corruption that the log has reported. */
  readonly corruptions: string[]
  nowMs: number
  /** Runs all timers that the log has scheduled, regardless of their delay. */
  runTimers(): void
  open(config?: Partial<LogConfig>, extra?: Partial<PartitionLogOptions>): Promise<PartitionLog>
}

export async function logFixture(): Promise<LogFixture> {
  const fileSystem = new FakeFileSystem()
  await fileSystem.makeDirectory('/data')
  let timers: (() => void)[] = []
  const fixture: LogFixture = {
    fileSystem,
    states: [],
    corruptions: [],
    nowMs: 1_000,
    runTimers: () => {
      const due = timers
      timers = []
      for (const task of due) task()
    },
    open: (config = {}, extra = {}) =>
      PartitionLog.open({
        directory: DIRECTORY,
        fileSystem: fixture.fileSystem,
        config: { ...DEFAULT_LOG_CONFIG, ...config },
        flusher: new Semaphore(8),
        openFiles: new OpenFileCache({ fileSystem: fixture.fileSystem }),
        clock: {
          nowMs: () => fixture.nowMs,
          schedule: (_delayMs, task) => {
            timers.push(task)
            return () => {
              timers = timers.filter((other) => other !== task)
            }
          },
        },
        listener: {
          onStateChange: (state) => fixture.states.push(state.kind),
          onCorruption: (error) => fixture.corruptions.push(error.reason),
        },
        ...extra,
      }),
  }
  return fixture
}

/** Appends `count` one-record batches to the log, and returns them. */
export function appendBatches(log: PartitionLog, count: number, valueBytes = 50, epoch = 1): Buffer[] {
  const batches: Buffer[] = []
  for (let index = 0; index < count; index++) {
    const batch = dataBatch({ baseOffset: log.logEndOffset, valueBytes, epoch })
    log.append([batch])
    batches.push(batch)
  }
  return batches
}

export async function errorCodeOf(promise: Promise<unknown>): Promise<string | null> {
  try {
    await promise
    return null
  } catch (error) {
    return error instanceof LogError ? error.code : String(error)
  }
}

/** Lets pending promise chains run until they finish, or wait for a timer or for a sync that the test has blocked. */
export async function flushMicrotasks(): Promise<void> {
  for (let turn = 0; turn < 200; turn++) await null
}
