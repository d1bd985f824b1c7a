/** Helpers for scenarios that kill servers and write to a topic before, during and after the crashes. */
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Audit } from '../load/arrival-counter.ts'
import type { LoadResult } from '../load/job.ts'
import type { Outage } from '../load/outage-watch.ts'
import { type CrashableSystem, isCrashable, type RunningSystem, type SystemLoad } from '../systems/system.ts'

/** Time to wait after a restart, for systems that do not report when a server has caught up. */
const CATCH_UP_MS = 10_000
/** How long the probe (a load that measures the outage) writes before the crash, to make client and servers busy. */
const BEFORE_CRASH_MS = 1000
/** How long the probe keeps sending after the crash. It then waits for the outstanding acknowledgements. */
const AFTER_CRASH_MS = 1500
const POLL_MS = 20
const MS_PER_SECOND = 1000

export function requireCrashable(system: RunningSystem): CrashableSystem {
  if (!isCrashable(system)) throw new RangeError('this scenario needs contenders whose servers can be killed')
  return system
}

export class CrashTestTopic {
  readonly system: CrashableSystem
  readonly #load: Pick<SystemLoad, 'topic' | 'partitionCount' | 'directory' | 'valueBytes'>
  #nextSequence = 0

  constructor(
    system: CrashableSystem,
    load: Pick<SystemLoad, 'topic' | 'partitionCount' | 'directory' | 'valueBytes'>,
  ) {
    this.system = system
    this.#load = load
  }

  /** Resolves when all replicas of the topic are live and caught up. */
  async untilReplicated(): Promise<void> {
    await (this.system.untilReplicated?.(this.#load.topic) ?? sleep(CATCH_UP_MS))
  }

  async write(recordCount: number): Promise<void> {
    await this.system.runLoad({
      ...this.#load,
      kind: 'produce',
      firstRecord: this.#reserveSequences(recordCount),
      recordCount,
    })
  }

  /**
   * Runs a probe load, which writes at a fixed rate and measures the outage, and calls `crash` while it is writing.
   * Throws if the client does not support probes.
   */
  async probe<Result>(
    ratePerSecond: number,
    crash: () => Promise<Result>,
  ): Promise<{ readonly outage: Outage; readonly crashResult: Result }> {
    const recordCount =
      this.#load.partitionCount + Math.ceil((ratePerSecond * (BEFORE_CRASH_MS + AFTER_CRASH_MS)) / MS_PER_SECOND)
    const [result, crashResult] = await this.#runDuringLoad({ kind: 'probe', recordCount, ratePerSecond }, async () => {
      await sleep(BEFORE_CRASH_MS)
      return await crash()
    })
    if (result?.outage === undefined) throw new Error('the probe found nothing')
    return { outage: result.outage, crashResult }
  }

  /** Reads the topic back to count lost and repeated records. Returns undefined if the client cannot audit. */
  async audit(): Promise<Audit | undefined> {
    // Writes a final record to each partition, so that the reader can detect the end.
    await this.write(this.#load.partitionCount)
    return (await this.system.runLoad({ ...this.#load, kind: 'audit', recordCount: this.#nextSequence }))?.audit
  }

  /** Runs a load, and calls `action` as soon as the load has written to every partition. */
  async #runDuringLoad<Result>(
    load: Pick<SystemLoad, 'kind' | 'recordCount' | 'ratePerSecond'>,
    action: () => Promise<Result>,
  ): Promise<[LoadResult | null, Result]> {
    const readyPath = join(this.#load.directory, 'load-is-ready')
    await rm(readyPath, { force: true })
    let hasLoadEnded = false
    const fullLoad = { ...this.#load, ...load, firstRecord: this.#reserveSequences(load.recordCount), readyPath }
    const loading = this.system.runLoad(fullLoad).finally(() => {
      hasLoadEnded = true
    })
    const runActionWhenReady = async (): Promise<Result> => {
      while (!existsSync(readyPath)) {
        if (hasLoadEnded) throw new RangeError('this scenario needs clients that can write record by record')
        await sleep(POLL_MS)
      }
      return await action()
    }
    return await Promise.all([loading, runActionWhenReady()])
  }

  #reserveSequences(recordCount: number): number {
    const first = this.#nextSequence
    this.#nextSequence += recordCount
    return first
  }
}
