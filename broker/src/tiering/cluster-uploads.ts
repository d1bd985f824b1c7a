/**
 * Keeps the cluster manifest current, on the active controller. It is written soon after a change of the
 * metadata. Groups and delayed jobs are checked at the shortest upload interval of any topic. A cluster in which nothing
 * changes, or which has no tiered topic, makes no request.
 */
import { ClusterWriter } from '@stratalog/bucket'
import { InvariantError, isStratalogError, StratalogError } from '@stratalog/proto'
import { resolveTopicConfig } from '../config/topic-config.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { isInternalTopic } from '../metadata/topic-name.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import { collectClusterState } from './cluster-state.ts'
import type { SharedTiering } from './shared-tiering.ts'
import type { TieringProblems } from './tiering-problems.ts'
import type { TieringOptions } from './tiering-types.ts'

const ACTIVITY = 'saving the cluster manifest'
const PAUSE_MS_MIN = 5000
/** The pause after a save is this multiple of its duration, which bounds the load in a large cluster. */
const PAUSE_FACTOR = 10
const PAUSE_MS_MAX = 60_000
/** Elections of coordinators make single attempts fail, so only this many in a row are reported. */
const REPORTED_FAILURE_COUNT = 3

export class ClusterUploads {
  readonly #shared: SharedTiering
  readonly #options: TieringOptions
  readonly #problems: TieringProblems
  readonly #turn = new Semaphore(1)
  #writer: ClusterWriter | null = null
  /** The metadata at the last save of this writer. */
  #savedImage: MetadataImage | null = null
  /** Whether the last manifest of this writer lists a tiered topic, even a deleted one. */
  #listsTieredTopic = false
  #failureCount = 0
  /** Both are in monotonic time. */
  #notBeforeMs = 0
  #checkAtMs = 0

  constructor(shared: SharedTiering, options: TieringOptions, problems: TieringProblems) {
    this.#shared = shared
    this.#options = options
    this.#problems = problems
  }

  /** Starts a save if one is due. */
  tick(): void {
    const { host, track } = this.#shared
    const epoch = host.controllerEpoch()
    const nowMs = host.clock.monotonicMs()
    if (epoch === null || nowMs < this.#notBeforeMs) return
    const isChanged = epoch !== this.#writer?.epoch || host.image() !== this.#savedImage
    if (!isChanged && nowMs < this.#checkAtMs) return
    this.#notBeforeMs = Number.POSITIVE_INFINITY
    void track(this.#saveInBackground())
  }

  /** Saves the current state. Errors: NOT_CONTROLLER; the bucket's and the coordinators'. */
  sync(): Promise<void> {
    return this.#turn.run(() => this.#save())
  }

  async #saveInBackground(): Promise<void> {
    const { clock, onFatal } = this.#shared.host
    const startMs = clock.monotonicMs()
    try {
      await this.sync()
    } catch (error) {
      if (error instanceof InvariantError) onFatal(error)
      else if (!isStratalogError(error, 'NOT_CONTROLLER') && ++this.#failureCount >= REPORTED_FAILURE_COUNT)
        this.#problems.record(ACTIVITY, error)
    }
    const nowMs = clock.monotonicMs()
    this.#notBeforeMs = nowMs + Math.min(PAUSE_MS_MAX, Math.max(PAUSE_MS_MIN, PAUSE_FACTOR * (nowMs - startMs)))
  }

  async #save(): Promise<void> {
    const { host, signal } = this.#shared
    const writer = this.#currentWriter()
    const image = host.image()
    const intervalMs = this.#shortestIntervalMs(image)
    if (intervalMs !== null || this.#listsTieredTopic) {
      let listsTieredTopic = false
      await writer.save(async (writeFile) => {
        const state = await collectClusterState(host, this.#options.savesUsers, writeFile, signal)
        listsTieredTopic = state.topics.some(({ isTiered }) => isTiered)
        return state
      })
      this.#listsTieredTopic = listsTieredTopic
    }
    this.#savedImage = image
    this.#checkAtMs = host.clock.monotonicMs() + (intervalMs ?? PAUSE_MS_MAX)
    this.#failureCount = 0
    this.#problems.record(ACTIVITY, null)
  }

  /** Returns null if no topic is tiered. */
  #shortestIntervalMs({ topicsById }: MetadataImage): number | null {
    let shortestMs: number | null = null
    for (const { name, configs } of topicsById.values()) {
      const { remoteStorage, remoteUploadIntervalMs } = resolveTopicConfig(configs, this.#shared.host.topicDefaults)
      if (remoteStorage === 'true' && !isInternalTopic(name))
        shortestMs = Math.min(shortestMs ?? remoteUploadIntervalMs, remoteUploadIntervalMs)
    }
    return shortestMs
  }

  #currentWriter(): ClusterWriter {
    const { host, deleteDelayMs, signal } = this.#shared
    const epoch = host.controllerEpoch()
    if (epoch === null) throw new StratalogError('NOT_CONTROLLER')
    if (this.#writer?.epoch === epoch) return this.#writer
    const cluster = { clusterId: host.image().clusterId!, foundingId: host.foundingId() }
    const nowMs = (): number => host.clock.nowMs()
    this.#savedImage = null
    this.#writer = new ClusterWriter({ bucket: this.#options.bucket, cluster, epoch, deleteDelayMs, nowMs, signal })
    return this.#writer
  }
}
