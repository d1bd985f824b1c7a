/**
 * The journal's crash simulation. Three logs change concurrently on a disk that fills up and loses write-backs, and the
 * host is killed or loses power several times. Before every I/O step, also those of a replay, a copy of the disk loses
 * power and is recovered.
 */
import assert from 'node:assert/strict'
import { JOURNAL_BLOCK_BYTES, segmentFileName } from '@stratalog/proto/segment-files'
import { turn } from '@stratalog/test-support/manual-clock'
import { seededRandom } from '@stratalog/test-support/seeded-random'
import { JournalFile } from '../../../log/journal/journal-file.ts'
import { openRecoveredSegment } from '../../../log/journal/recovered-files.ts'
import { sleepOn } from '../../../runtime/clock.ts'
import type { CrashLoss } from '../../../testing/disk/fake-disk.ts'
import { FakeFileSystem } from '../../../testing/disk/fake-file-system.ts'
import { assertLogIsOneOf, type ExpectedLog } from './expected-log.ts'
import { JOURNAL_PATH, SimulatedHost, TOPICS_DIRECTORY } from './simulated-host.ts'
import { SimulatedReplica } from './simulated-replica.ts'

export interface JournalCoverage {
  /** The power losses that were recovered from. */
  cutCount: number
  /** Those after which a replay wrote to a segment. */
  replayCount: number
  /** Those in the middle of a replay. */
  cutReplayCount: number
  corruptionCount: number
}

interface PowerCut {
  readonly disk: FakeFileSystem
  readonly description: string
  readonly logs: readonly (readonly [directory: string, possible: readonly ExpectedLog[]])[]
}

const OPERATIONS_PER_LOG = 30
/** The chances of each event per timer. */
const CHANCES = { restart: 0.004, writeBackError: 0.004, fullDisk: 0.002 }
const TIMERS_MAX = 100_000

/** Throws at the first violation. */
export function simulateJournal(seed: number): Promise<JournalCoverage> {
  return new JournalSimulation(seed).run()
}

class JournalSimulation {
  readonly #seed: number
  readonly #random: () => number
  readonly #replicas: readonly SimulatedReplica[]
  readonly #cuts: PowerCut[] = []
  readonly #coverage: JournalCoverage = { cutCount: 0, replayCount: 0, cutReplayCount: 0, corruptionCount: 0 }

  constructor(seed: number) {
    this.#seed = seed
    this.#random = seededRandom(seed)
    this.#replicas = (['fsync', 'fsync', 'replicated'] as const).map(
      (flushPolicy, index) => new SimulatedReplica(`t-${index}`, { flushPolicy }, OPERATIONS_PER_LOG, this.#random),
    )
  }

  async run(): Promise<JournalCoverage> {
    const first = new FakeFileSystem()
    await first.makeDirectory(TOPICS_DIRECTORY)
    for (let disk: FakeFileSystem | null = first.crash({ keep: 'all' }); disk !== null;)
      disk = await this.#runHost(disk)
    return this.#coverage
  }

  /** Returns the disk after a crash; null once the logs are done and the host has stopped. */
  async #runHost(disk: FakeFileSystem): Promise<FakeFileSystem | null> {
    const random = this.#random
    const host = new SimulatedHost(disk, { random, userCountMax: random() < 0.2 ? 2 : 8 })
    let phase: 'replay' | 'work' | 'stopped' = 'replay'
    const errors: unknown[] = []
    // Some syncs are slow, so that the ring fills up and writes overtake them.
    disk.injectLatency = (operation) =>
      operation === 'sync'
        ? sleepOn(host.clock, random() < 0.1 ? 40 : 1)
        : random() < 0.1
          ? sleepOn(host.clock, 1)
          : null
    disk.onMutation = (number, operation) => {
      if (phase === 'replay' && operation.includes('.log')) this.#coverage.cutReplayCount++
      this.#cutPower(disk, `before step ${number}, ${operation}`)
    }
    disk.writesBlock = random() < 0.2
    if (random() < 0.25) this.#fillDisk(host)
    const work = async (): Promise<void> => {
      await host.journal.start()
      assert.ok(!host.isJournalCorrupt, 'a torn write was taken for corruption')
      phase = 'work'
      await Promise.all(this.#replicas.map((replica) => replica.run(host)))
      await host.journal.close()
      phase = 'stopped'
    }
    work().catch((error: unknown) => errors.push(error))
    for (let count = 0; count < TIMERS_MAX; count++) {
      await turn()
      if (errors.length > 0) throw new Error(`seed ${this.#seed}: ${errors[0]}`, { cause: errors[0] })
      const isStopped = (phase as string) === 'stopped'
      if (isStopped) this.#cutPower(disk, 'after the stop')
      for (const cut of this.#cuts.splice(0)) await this.#check(cut)
      if (isStopped) return null
      if (random() < CHANCES.restart) return random() < 0.5 ? disk.kill() : disk.crash(this.#drawLoss())
      if (random() < CHANCES.writeBackError) this.#failWriteBack(disk)
      if (random() < CHANCES.fullDisk) this.#fillDisk(host)
      assert.ok(await host.clock.step(), `seed ${this.#seed}: the logs wait for nothing`)
    }
    throw new Error(`seed ${this.#seed}: the logs make no progress`)
  }

  #failWriteBack(disk: FakeFileSystem): void {
    const target = this.#replicas[Math.floor(this.#random() * 4)]?.directory
    disk.failWriteBack((path) => {
      // A write-back error loses data pages, but no truncation, which is in the file system's own journal.
      if (disk.inode(path)!.hasUnsyncedTruncation) return false
      return target === undefined ? path === JOURNAL_PATH : path.startsWith(target) && path.endsWith('.log')
    })
  }

  #fillDisk({ disk, clock }: SimulatedHost): void {
    disk.diskFullAfterBytes(Math.floor(this.#random() * 2000))
    clock.schedule(this.#random() * 200, () => disk.diskFullAfterBytes(Number.POSITIVE_INFINITY))
  }

  #drawLoss(): CrashLoss {
    const seed = Math.floor(this.#random() * 1e9)
    const losses: CrashLoss[] = [
      { keep: 'none' },
      { keep: 'none' },
      { keep: 'random', seed },
      { keep: 'sectors', seed, each: true },
      { keep: 'torn', bytes: this.#random() },
    ]
    return losses[seed % losses.length]!
  }

  #cutPower(disk: FakeFileSystem, moment: string): void {
    const loss = this.#drawLoss()
    this.#cuts.push({
      disk: disk.crash(loss),
      description: `${JSON.stringify(loss)} ${moment}`,
      logs: this.#replicas.map(({ directory, possible }) => [directory, possible]),
    })
  }

  async #check(cut: PowerCut): Promise<void> {
    try {
      if (this.#coverage.cutCount++ % 16 === 0) await this.#checkCorruption(cut.disk.kill())
      await this.#checkRecovery(cut)
    } catch (cause) {
      throw new Error(`seed ${this.#seed}, power loss ${cut.description}: ${cause}`, { cause })
    }
  }

  async #checkRecovery({ disk, logs }: PowerCut): Promise<void> {
    const beforeReplay = this.#coverage.cutCount % 8 === 0 ? disk.kill() : null
    const host = new SimulatedHost(disk, { random: seededRandom(this.#coverage.cutCount), prepare: async () => false })
    await host.journal.start()
    assert.ok(!host.isJournalCorrupt, 'a torn write was taken for corruption')
    if (disk.counters.writes > 0) this.#coverage.replayCount++
    for (const [directory, possible] of logs) {
      const log = await host.open(directory)
      await assertLogIsOneOf(log, possible)
      const path = `${directory}/${segmentFileName(log.segments.at(-1)!.baseOffset, 'log')}`
      if (beforeReplay !== null) await assertSeenOffline(beforeReplay, path, disk.contentOf(path))
    }
  }

  /** Flips a bit in a needed frame that is not the newest, which the next startup must report. */
  async #checkCorruption(disk: FakeFileSystem): Promise<void> {
    const { entries } = await new JournalFile(disk, '/data').readIndex()
    const [older, newer] = [...entries.values()].find(({ length }) => length > 1) ?? []
    if (older === undefined || newer === undefined) return
    disk.flipBit(JOURNAL_PATH, older.journalPosition)
    disk.flipBit(JOURNAL_PATH, JOURNAL_BLOCK_BYTES / 2)
    const host = new SimulatedHost(disk, { random: this.#random })
    await host.journal.start()
    assert.ok(host.isJournalCorrupt, 'a corrupt frame was taken for a torn write')
    this.#coverage.corruptionCount++
  }
}

/** Asserts that a tool reads from the unrecovered disk what recovery then has in the segment. */
async function assertSeenOffline(disk: FakeFileSystem, path: string, recovered: Buffer): Promise<void> {
  if (recovered.length === 0) return
  const file = await openRecoveredSegment(disk, path)
  const seen = Buffer.alloc(recovered.length)
  await file.read(seen, 0)
  assert.ok(seen.equals(recovered), `an offline reader misses records of ${path}`)
}
