/**
 * The event time of one partition of a run with windows: the minimum of the times of its sources.
 *
 * A *source* is a sequence of records that is roughly in order. That is an input partition, unless handlers have written
 * its records: then each path through earlier partitions is a source (source-header.ts). An *origin* consists of the
 * sources of one input that have passed through the same groups.
 *
 * A source's time is its latest event time, but never ahead of the wall clock. A source that has had no record for
 * `idleMs` follows the other sources at that distance, or else advances at the rate of the wall clock. It does so only
 * as far as its origin is known to have been read to its end.
 */
import { groupsOf } from '../run/source-header.ts'

interface Source {
  timeMs: number
  /** When it last had a record, by the wall clock. */
  seenAtMs: number
}

export interface OriginName {
  readonly topic: string
  /** In the order in which they handled the records; empty for records from other producers. */
  readonly groups: readonly string[]
}

export interface Origin extends OriginName {
  /** Infinity until it is known. */
  sourceCount: number
  readonly sources: Source[]
  /** Stands for the sources that have had no record yet. */
  readonly unseen: Source
  /** When its sources may be counted. Until then, other groups that write the topic have time to appear. */
  readonly countableAtMs: number
}

/** What a restored clock needs to know. */
export interface ClockSnapshot {
  readonly origins: readonly OriginName[]
  readonly latest: Source
}

export class EventClock {
  readonly #idleMs: number
  /** By topic. */
  readonly #origins = new Map<string, Origin[]>()
  /** By topic and path. */
  readonly #sources = new Map<string, Map<string, Source>>()
  /** The latest event time of all sources, and when any of them last had a record. */
  readonly #latest: Source

  constructor(topics: readonly string[], idleMs: number, snapshot: ClockSnapshot | null, nowMs: number) {
    this.#idleMs = idleMs
    this.#latest = { timeMs: 0, seenAtMs: nowMs, ...snapshot?.latest }
    for (const topic of topics) {
      const known = snapshot?.origins.filter((origin) => origin.topic === topic) ?? []
      const names = known.length > 0 ? known : [{ topic, groups: [] }]
      this.#origins.set(
        topic,
        names.map((name) => newOrigin(name, nowMs)),
      )
      this.#sources.set(topic, new Map())
    }
  }

  get origins(): readonly Origin[] {
    return [...this.#origins.values()].flat()
  }

  get snapshot(): ClockSnapshot {
    return { origins: this.origins.map(({ topic, groups }) => ({ topic, groups })), latest: { ...this.#latest } }
  }

  /** O(sources). */
  get timeMs(): number {
    let timeMs = Number.POSITIVE_INFINITY
    for (const origin of this.origins) for (const source of sourcesOf(origin)) timeMs = Math.min(timeMs, source.timeMs)
    return timeMs
  }

  /** Accounts for a record, and returns the previous time of its source. */
  observe(topic: string, path: string, eventTimeMs: number, nowMs: number): number {
    const timeMs = Math.min(eventTimeMs, nowMs)
    const source = this.#sources.get(topic)!.get(path) ?? this.#addSource(topic, path, nowMs)
    const previousMs = source.timeMs
    source.timeMs = Math.max(previousMs, timeMs)
    source.seenAtMs = nowMs
    this.#latest.timeMs = Math.max(this.#latest.timeMs, timeMs)
    this.#latest.seenAtMs = nowMs
    return previousMs
  }

  /** The time that idle sources have reached at `nowMs`. */
  idleTimeMs(nowMs: number): number {
    return this.#latest.timeMs + Math.max(0, nowMs - this.#latest.seenAtMs) - this.#idleMs
  }

  /** Whether a source of the origin is before `timeMs`, and has had no record for `idleMs`. */
  hasSilentSource(origin: Origin, timeMs: number, nowMs: number): boolean {
    return sourcesOf(origin).some((source) => source.timeMs < timeMs && source.seenAtMs <= nowMs - this.#idleMs)
  }

  /** Restarts the idle times, because producers may have been unable to write. */
  onOutage(nowMs: number): void {
    const sources = this.origins.flatMap(({ unseen, sources }) => [unseen, ...sources])
    for (const source of [this.#latest, ...sources]) source.seenAtMs = nowMs
  }

  /** Advances the idle sources to `timeMs`. Every record that the origin had at `atMs` must have been observed. */
  onReadToEnd(origin: Origin, atMs: number, timeMs: number): void {
    for (const source of [origin.unseen, ...origin.sources]) {
      if (source.seenAtMs <= atMs - this.#idleMs) source.timeMs = Math.max(source.timeMs, timeMs)
    }
  }

  #addSource(topic: string, path: string, nowMs: number): Source {
    const groups = groupsOf(path)
    const origins = this.#origins.get(topic)!
    let origin = origins.find((each) => JSON.stringify(each.groups) === JSON.stringify(groups))
    if (origin === undefined) {
      // Until its first record, a topic is assumed to come from other producers.
      if (origins.length === 1 && origins[0]!.groups.length + origins[0]!.sources.length === 0) origins.pop()
      origin = newOrigin({ topic, groups }, nowMs, this.#idleMs)
      origins.push(origin)
    }
    const source = { ...origin.unseen }
    origin.sources.push(source)
    this.#sources.get(topic)!.set(path, source)
    return source
  }
}

function newOrigin(name: OriginName, nowMs: number, waitMs = 0): Origin {
  const sourceCount = name.groups.length === 0 ? 1 : Number.POSITIVE_INFINITY
  return {
    ...name,
    sourceCount,
    countableAtMs: nowMs + waitMs,
    sources: [],
    unseen: { timeMs: Number.NEGATIVE_INFINITY, seenAtMs: nowMs },
  }
}

function sourcesOf({ sources, sourceCount, unseen }: Origin): readonly Source[] {
  return sources.length < sourceCount ? [unseen, ...sources] : sources
}
