/** Searches a topic backwards from its newest record, in chunks, until it has enough matches or the user stops it. */
import type { ApiError, Record as ApiRecord } from '@stratalog/proto/http-api'
import { useEffect, useRef, useState } from 'preact/hooks'
import { ApiResponseError, callApi, UnreachableError } from '../api/client.ts'

export interface SearchState {
  /** The matches so far, the newest first. */
  readonly records: readonly ApiRecord[]
  readonly searchedCount: number
  /** The timestamp back to which the search has got, in ms since 1970; null while unknown. */
  readonly searchedBackToMs: number | null
  readonly isRunning: boolean
  /** Whether all records were searched. */
  readonly isComplete: boolean
  readonly error: ApiError | null
  /** The errors of partitions that could not be searched. */
  readonly problems: readonly ApiError[]
  /** Why the filter may not mean what was intended. */
  readonly warnings: readonly string[]
}

export interface Search extends SearchState {
  /** Continues the search for more matches, also after a stop. */
  readonly loadMore: () => void
  readonly stop: () => void
  /** Searches again from the newest record. */
  readonly restart: () => void
}

export interface SearchRequest {
  readonly topic: string
  readonly filter: string
  /** Searches only records before this time (ms since 1970); null starts at the newest. */
  readonly beforeMs: number | null
}

const PAGE_SIZE = 100
const DEBOUNCE_MS = 300
const INITIAL_STATE: SearchState = {
  records: [],
  searchedCount: 0,
  searchedBackToMs: null,
  isRunning: true,
  isComplete: false,
  error: null,
  problems: [],
  warnings: [],
}

export function useSearch({ topic, filter, beforeMs }: SearchRequest): Search {
  const [state, setState] = useState(INITIAL_STATE)
  const [runCount, setRunCount] = useState(0)
  const run = useRef<SearchRun | null>(null)
  useEffect(() => {
    const next = new SearchRun({ topic, filter, beforeMs }, (next) =>
      // An empty result stays while it is checked again.
      setState((shown) =>
        next.isRunning && shown.isComplete && shown.searchedCount === 0 && filter === '' ? shown : next,
      ),
    )
    const timer = setTimeout(() => next.loadMore(), run.current === null ? 0 : DEBOUNCE_MS)
    run.current = next
    return () => {
      clearTimeout(timer)
      next.dispose()
    }
  }, [topic, filter, beforeMs, runCount])
  return {
    ...state,
    loadMore: () => run.current?.loadMore(),
    stop: () => run.current?.stop(),
    restart: () => setRunCount((count) => count + 1),
  }
}

class SearchRun {
  readonly #request: SearchRequest
  readonly #onStateChange: (state: SearchState) => void
  #state: SearchState = { ...INITIAL_STATE, isRunning: false }
  #cursor: string | null = null
  #wantedCount = 0
  #runningSearch: AbortController | null = null
  #isDisposed = false

  constructor(request: SearchRequest, onStateChange: (state: SearchState) => void) {
    this.#request = request
    this.#onStateChange = onStateChange
  }

  loadMore(): void {
    this.#wantedCount = this.#state.records.length + PAGE_SIZE
    if (this.#runningSearch === null && !this.#state.isComplete) void this.#search()
  }

  stop(): void {
    this.#runningSearch?.abort()
  }

  dispose(): void {
    this.#isDisposed = true
    this.stop()
  }

  async #search(): Promise<void> {
    const controller = new AbortController()
    this.#runningSearch = controller
    this.#set({ isRunning: true, error: null })
    try {
      while (this.#state.records.length < this.#wantedCount && !this.#state.isComplete)
        await this.#searchNextChunk(controller.signal)
    } catch (error) {
      if (error instanceof ApiResponseError) this.#set({ error: error.error })
      else if (error instanceof UnreachableError)
        this.#set({ error: { code: '', message: error.message, hint: '', retriable: true } })
      else if (!controller.signal.aborted) throw error
    }
    this.#runningSearch = null
    this.#set({ isRunning: false })
  }

  async #searchNextChunk(signal: AbortSignal): Promise<void> {
    const { topic, filter, beforeMs } = this.#request
    const parameters = {
      topic,
      decode: 'text' as const,
      limit: this.#wantedCount - this.#state.records.length,
      ...(filter === '' ? {} : { filter }),
      ...(this.#cursor === null ? {} : { cursor: this.#cursor }),
      ...(beforeMs === null ? {} : { before: new Date(beforeMs).toISOString() }),
    }
    const page = await callApi('searchRecords', parameters, null, signal)
    if (this.#cursor === null) this.#set({ warnings: page.warnings ?? [] })
    this.#cursor = page.cursor
    this.#set({
      records: [...this.#state.records, ...page.records],
      searchedCount: this.#state.searchedCount + page.searchedCount,
      searchedBackToMs: page.searchedBackToMs ?? this.#state.searchedBackToMs,
      isComplete: page.cursor === null,
      // A partition that has failed permanently is not searched again, so its error must stay.
      problems: [...this.#state.problems.filter(({ retriable }) => !retriable), ...page.problems],
    })
  }

  #set(change: Partial<SearchState>): void {
    this.#state = { ...this.#state, ...change }
    if (!this.#isDisposed) this.#onStateChange(this.#state)
  }
}
