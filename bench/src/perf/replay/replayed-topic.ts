/** Reads a whole, already filled topic for benchmarks: by a replay from its files or the cluster, or with `cat`. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { createClient } from '@stratalog/client'
import {
  clusterSource,
  directorySource,
  planReplay,
  type ReplayManifest,
  type ReplaySink,
  type ReplaySource,
  replay,
} from '@stratalog/consumer'

export interface ReplayedTopicOptions {
  readonly bootstrap: string
  readonly dataDir: string
  readonly topic: string
  readonly partitionCount: number
  readonly recordCount: number
}

const run = promisify(execFile)

const VISIBILITY_TIMEOUT_MS = 30_000
const VISIBILITY_POLL_MS = 100
/** The number of offset ranges into which a replay is split: enough to keep four threads busy until the end. */
const SPLIT_COUNT = 16

export class ReplayedTopic {
  readonly #options: ReplayedTopicOptions

  constructor(options: ReplayedTopicOptions) {
    this.#options = options
  }

  get segmentPaths(): string[] {
    const topics = join(this.#options.dataDir, 'topics')
    return readdirSync(topics)
      .filter((name) => name.startsWith(`${this.#options.topic}-`))
      .flatMap((name) => readdirSync(join(topics, name)).map((file) => join(topics, name, file)))
      .filter((path) => path.endsWith('.log'))
      .sort()
  }

  /**
   * Waits until all records are visible to readers of the data directory. The broker writes its committed offsets there
   * once per second.
   */
  async waitUntilVisibleOnDisk(): Promise<void> {
    const { dataDir, topic, partitionCount, recordCount } = this.#options
    await using source = directorySource(dataDir)
    const partitions = Array.from({ length: partitionCount }, (_, partition) => ({ topic, partition }))
    const deadlineMs = performance.now() + VISIBILITY_TIMEOUT_MS
    for (;;) {
      const bounds = await source.bounds(partitions)
      if (bounds.reduce((sum, { visibleEnd }) => sum + visibleEnd, 0) >= recordCount) return
      if (performance.now() > deadlineMs)
        throw new Error('timed out waiting for all written records to appear in the data directory')
      await sleep(VISIBILITY_POLL_MS)
    }
  }

  async replay(from: 'files' | 'cluster', sink: ReplaySink, parallelism: number, signal?: AbortSignal): Promise<void> {
    const expectedCount = this.#options.recordCount
    const { recordCount } = await this.#withSource(from, (source, manifest) =>
      replay({ source, manifest, sink, parallelism, ...(signal && { signal }) }),
    )
    if (recordCount !== expectedCount) throw new Error(`${from}: ${recordCount} of ${expectedCount} records`)
  }

  async cat(): Promise<void> {
    const child = spawn('cat', this.segmentPaths, { stdio: ['ignore', 'ignore', 'inherit'] })
    const [status] = await once(child, 'exit')
    if (status !== 0) throw new Error(`cat exited with status ${status}`)
  }

  /**
   * Removes the files from the page cache, so that the next reader gets them from the disk. Needs GNU `dd`, but no
   * privileges.
   */
  async dropFromCache(): Promise<void> {
    await run('sync')
    for (const path of this.segmentPaths) await run('dd', [`if=${path}`, 'iflag=nocache', 'count=0', 'status=none'])
  }

  async #withSource<Result>(
    from: 'files' | 'cluster',
    use: (source: ReplaySource, manifest: ReplayManifest) => Promise<Result>,
  ): Promise<Result> {
    const { bootstrap, dataDir, topic } = this.#options
    await using client = createClient({ bootstrap })
    await using source = from === 'files' ? directorySource(dataDir) : clusterSource(client)
    return await use(source, await planReplay(source, { topics: [topic], splits: SPLIT_COUNT }))
  }
}
