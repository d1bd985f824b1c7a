/** Closes the windows that only idle sources keep open. A source is idle only once it has been read to its end. */
import { type Client, delay, isStratalogError } from '@stratalog/client'
import { fallbackOn, StratalogError, type TopicPartition } from '@stratalog/proto'
import { latestOffsets, settledOffsets } from '../../settled-offsets.ts'
import { decodeCheckpoint } from './checkpoint.ts'
import type { Origin } from './event-clock.ts'
import type { OpenWindows } from './open-windows.ts'

export interface IdleSourcesOptions {
  readonly client: Client
  readonly partition: number
  readonly windows: OpenWindows
  readonly signal: AbortSignal
  /** The offset before which the records of an input topic have been handled. */
  readonly positionOf: (topic: string) => number
  /** Whether the inputs are being fetched from their leaders. */
  readonly isConnected: () => boolean
  /** Closes the windows that the clock has passed. */
  readonly onClockChanged: () => Promise<void>
}

const CHECK_INTERVAL_MS = 250
/** A cluster that takes longer to report its offsets has had an outage. */
const OUTAGE_MS = 3000
/** A wait for another group is reported after this time. */
const REPORT_MS = 60_000

export class IdleSources {
  readonly #options: IdleSourcesOptions
  /** An origin that has stalled must not delay the others. */
  readonly #checking = new Set<Origin>()

  constructor(options: IdleSourcesOptions) {
    this.#options = options
  }

  /** Runs until the signal aborts. Errors: CANCELLED; errors that retries do not resolve, such as a missing permission. */
  async run(): Promise<never> {
    const { windows, signal, isConnected, onClockChanged } = this.#options
    const failures: unknown[] = []
    while (failures.length === 0) {
      if (!isConnected()) windows.clock.onOutage(Date.now())
      await onClockChanged()
      for (const origin of windows.clock.origins.filter((each) => !this.#checking.has(each))) {
        this.#checking.add(origin)
        void this.#check(origin)
          .catch((error: unknown) => (isStratalogError(error) && error.retriable) || failures.push(error))
          .finally(() => this.#checking.delete(origin))
      }
      await delay(CHECK_INTERVAL_MS, signal)
    }
    throw failures[0]
  }

  async #check(origin: Origin): Promise<void> {
    const { client, partition, windows, signal, positionOf } = this.#options
    const { clock } = windows
    if (origin.sourceCount === Number.POSITIVE_INFINITY) {
      if (Date.now() < origin.countableAtMs) return
      await this.#inputsOf(origin)
    }
    const atMs = Date.now()
    const idleTimeMs = clock.idleTimeMs(atMs)
    // It goes no further than open windows require, so that a replay of old records can pause.
    let timeMs = windows.closingTimesMs.findLast((each) => each <= idleTimeMs)
    if (timeMs === undefined || !clock.hasSilentSource(origin, timeMs, atMs)) return
    const own = { topic: origin.topic, partition }
    const inputs = await this.#inputsOf(origin)
    const isReachable = await latestOffsets(client, [own, ...inputs.flat()], signal).then(
      () => Date.now() < atMs + OUTAGE_MS,
      (error: unknown) => (isStratalogError(error) && error.retriable ? false : Promise.reject(error)),
    )
    if (!isReachable) return clock.onOutage(Date.now())
    for (const [index, group] of origin.groups.entries())
      timeMs = Math.min(timeMs, await this.#untilRead(group, inputs[index]!))
    const [end] = await settledOffsets(client, [own], signal)
    while (positionOf(origin.topic) < end!.visibleEnd) await delay(CHECK_INTERVAL_MS, signal)
    clock.onReadToEnd(origin, atMs, timeMs)
  }

  /** Returns the partitions that each group of the origin reads, and updates the number of its sources. */
  async #inputsOf(origin: Origin): Promise<TopicPartition[][]> {
    const { client, signal } = this.#options
    const inputs = await Array.fromAsync(origin.groups, async (group) => {
      const found = await client.admin.describeGroup(group, { signal }).catch(fallbackOn('GROUP_ID_NOT_FOUND', null))
      const { members = [], partitions = [] } = found ?? {}
      const subscribed = members.flatMap(({ subscription, target }) => [
        ...subscription.topics,
        ...target.map(({ topic }) => topic),
      ])
      const names = new Set(members.length > 0 ? subscribed : partitions.map(({ topic }) => topic))
      names.delete('')
      const topics = await Array.fromAsync(names, (name) =>
        client.admin.describeTopics([name], { signal }).catch(fallbackOn('UNKNOWN_TOPIC_OR_PARTITION', [])),
      )
      return topics
        .flat()
        .flatMap(({ name, partitions }) => partitions.map(({ partition }) => ({ topic: name, partition })))
    })
    // The sources of a deleted group or topic cannot be counted, so they are never all seen.
    origin.sourceCount = inputs.reduce((count, { length }) => count * length, 1) || Number.MAX_SAFE_INTEGER
    return inputs
  }

  /**
   * Waits until the group has committed the records that the partitions have now. Errors: REQUEST_TIMED_OUT.
   * @returns the start of its oldest open window, whose results are still to come; Infinity if it has none.
   */
  async #untilRead(group: string, partitions: readonly TopicPartition[]): Promise<number> {
    const { client, signal } = this.#options
    if (partitions.length === 0) return Infinity
    const reportMs = performance.now() + REPORT_MS
    for (const ends = await settledOffsets(client, partitions, signal); ; await delay(CHECK_INTERVAL_MS, signal)) {
      const committed = await client.admin.fetchOffsets(group, [], { signal })
      const offsets = new Map(committed.map(({ topic, partition, offset }) => [`${topic}-${partition}`, offset]))
      const unread = ends.find(({ topic, partition, logStartOffset, visibleEnd }) => {
        return Math.max(logStartOffset, offsets.get(`${topic}-${partition}`) ?? 0) < visibleEnd
      })
      if (unread === undefined)
        return Math.min(
          ...committed.map(({ metadata }) => decodeCheckpoint(metadata)?.window?.oldestStartMs ?? Infinity),
        )
      if (performance.now() < reportMs) continue
      client.notices.reportRecurring(`windows wait for ${group}`, {
        code: 'WINDOWS_WAITING',
        message: `windows stay open, because group ${group} has not read ${unread.topic}-${unread.partition} to its end`,
        hint: 'Start that group, or find out why it is behind. Delete it if it is no longer used.',
      })
      // The group may have been deleted, or read other topics by now.
      throw new StratalogError('REQUEST_TIMED_OUT')
    }
  }
}
