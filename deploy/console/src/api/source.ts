/**
 * The data of a page section: fetched when the section appears, polled while it is shown, and cached for back
 * navigation.
 *
 * Each section has its own source, so that one failure does not affect the others. Background tabs do not poll.
 *
 * Data is stale during an outage, after a failed request, and when its refresh is overdue. Stale data has no rates.
 */
import { computed, type ReadonlySignal, signal } from '@preact/signals'
import type { ApiError } from '@stratalog/proto/http-api'
import { useEffect } from 'preact/hooks'
import { ApiResponseError, callApi, UnreachableError } from './client.ts'
import { outage } from './connection.ts'
import type { OperationId, Parameters, ResponseBody } from './operations.ts'
import { withoutRates } from './without-rates.ts'

/** Number of unused sources to cache for back navigation. */
const UNUSED_MAX = 40
const POLL_INTERVAL_MS = 5000
/** The time that a refresh may take before the data is stale. */
const OVERDUE_MS = 5000

/** Poll interval in ms; 0 disables polling. A function lets large responses be polled less often. */
type Interval<Data> = number | ((data: Data) => number)

export class Source<Data> {
  readonly #load: () => Promise<Data>
  readonly #data = signal<Data | null>(null)
  readonly #error = signal<ApiError | null>(null)
  readonly #isFresh = signal(false)
  /** The last response; null before the first, and after an error that is not retriable. */
  readonly data: ReadonlySignal<Data | null> = computed(() =>
    this.isStale ? withoutRates(this.#data.value) : this.#data.value,
  )
  /** The error of the last request, if the broker rejected it. */
  readonly error: ReadonlySignal<ApiError | null> = this.#error
  readonly #interval: Interval<Data>
  #subscriberCount = 0
  #timer: ReturnType<typeof setTimeout> | undefined
  #expiryTimer: ReturnType<typeof setTimeout> | undefined
  #pending: Promise<void> | null = null

  constructor(load: () => Promise<Data>, interval: Interval<Data>) {
    this.#load = load
    this.#interval = interval
  }

  /** Whether the data may no longer be true. A component that reads this is re-rendered when it changes. */
  get isStale(): boolean {
    return outage.value !== null || !this.#isFresh.value
  }

  get isUsed(): boolean {
    return this.#subscriberCount > 0
  }

  /** Starts polling when the first subscriber arrives. Returns a function that unsubscribes. */
  subscribe(): () => void {
    if (this.#subscriberCount++ === 0) void this.refresh()
    return () => {
      if (--this.#subscriberCount === 0) clearTimeout(this.#timer)
    }
  }

  /** Fetches immediately and restarts the poll interval. */
  refresh(): Promise<void> {
    this.#pending ??= this.#fetch().finally(() => {
      this.#pending = null
    })
    return this.#pending
  }

  async #fetch(): Promise<void> {
    clearTimeout(this.#timer)
    try {
      this.#data.value = await this.#load()
      this.#error.value = null
      this.#markFresh()
    } catch (error) {
      this.#isFresh.value = false
      // If no broker responds, keep the last data. The page frame shows a notice about the outage.
      if (error instanceof ApiResponseError) this.#recordError(error.error)
      else if (!(error instanceof UnreachableError)) throw error
    }
    const everyMs = this.#pollIntervalMs()
    if (this.#subscriberCount > 0 && everyMs > 0) this.#timer = setTimeout(() => this.#poll(), everyMs)
  }

  #markFresh(): void {
    clearTimeout(this.#expiryTimer)
    this.#isFresh.value = true
    const everyMs = this.#pollIntervalMs()
    if (everyMs === 0) return
    this.#expiryTimer = setTimeout(() => {
      this.#isFresh.value = false
    }, everyMs + OVERDUE_MS)
  }

  #recordError(error: ApiError): void {
    this.#error.value = error
    // The resource was deleted, for example, or the permission was revoked.
    if (!error.retriable) this.#data.value = null
  }

  #pollIntervalMs(): number {
    const data = this.#data.peek()
    if (typeof this.#interval === 'number') return this.#interval
    return data === null ? POLL_INTERVAL_MS : this.#interval(data)
  }

  #poll(): void {
    if (!document.hidden && outage.peek() === null) void this.refresh()
  }
}

const sources = new Map<string, Pick<Source<unknown>, 'isUsed' | 'refresh'>>()

/**
 * Returns the cached or new source for a request, and polls it while the component is mounted.
 * @param key identifies the request; equal keys share a source.
 */
export function useSource<Data>(
  key: string,
  load: () => Promise<Data>,
  interval: Interval<Data> = POLL_INTERVAL_MS,
): Source<Data> {
  const source = (sources.get(key) as Source<Data> | undefined) ?? new Source(load, interval)
  // The map is in LRU order: the first entry is evicted first.
  sources.delete(key)
  sources.set(key, source)
  useEffect(() => {
    const unsubscribe = source.subscribe()
    return () => {
      unsubscribe()
      const unused = [...sources].filter(([, each]) => !each.isUsed)
      for (const [evictedKey] of unused.slice(0, Math.max(0, unused.length - UNUSED_MAX))) sources.delete(evictedKey)
    }
  }, [source])
  return source
}

/** Like {@link useSource}, for one operation of the API. Equal requests share a source, unless their intervals differ. */
export function useApi<Id extends OperationId>(
  id: Id,
  parameters: Parameters<Id>,
  interval?: Interval<ResponseBody<Id>>,
): Source<ResponseBody<Id>> {
  return useSource(JSON.stringify([id, parameters, interval]), () => callApi(id, parameters), interval)
}

/** Refreshes all sources on the page, after a change or when the broker is reachable again. */
export async function refreshAll(): Promise<void> {
  await Promise.all([...sources.values()].filter((source) => source.isUsed).map((source) => source.refresh()))
}

document.addEventListener('visibilitychange', () => {
  if (!document.hidden) void refreshAll()
})
