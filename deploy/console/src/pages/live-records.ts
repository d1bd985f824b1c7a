/**
 * Streams records as they are committed. New ones are held back while the user reads the list, so that no row moves
 * under the pointer.
 */
import type { ApiError, Record as ApiRecord, LiveRecords } from '@stratalog/proto/http-api'
import { useEffect, useRef, useState } from 'preact/hooks'
import { ApiResponseError, callApi, urlOf } from '../api/client.ts'

export interface LiveState {
  /** The records to show, the newest first. */
  readonly records: readonly ApiRecord[]
  /** Number of new records that are not shown yet. */
  readonly waitingCount: number
  /** The fraction of new records that the broker sent; below 1 if it samples. */
  readonly share: number
  /** Whether records were left out earlier, by sampling or while the connection was lost. */
  readonly hasGap: boolean
  readonly isConnected: boolean
  /** The error that ended the stream. */
  readonly error: ApiError | null
}

const RECONNECT_MS = 2000
const SHOWN_MAX = 500
const INITIAL_STATE: LiveState = {
  records: [],
  waitingCount: 0,
  share: 1,
  hasGap: false,
  isConnected: false,
  error: null,
}

/**
 * Follows the topic's new records. The returned `resume` shows the records that were held back.
 * @param isUserReading whether the user is reading the list.
 */
export function useLiveRecords(
  topic: string,
  filter: string,
  isUserReading: () => boolean,
): LiveState & { readonly resume: () => void } {
  const [state, setState] = useState(INITIAL_STATE)
  const waiting = useRef<{ records: ApiRecord[]; count: number }>({ records: [], count: 0 })
  const resume = (): void => {
    const { records } = waiting.current
    waiting.current = { records: [], count: 0 }
    setState((previous) => ({
      ...previous,
      records: [...records, ...previous.records].slice(0, SHOWN_MAX),
      waitingCount: 0,
    }))
  }
  useEffect(() => {
    setState(INITIAL_STATE)
    waiting.current = { records: [], count: 0 }
    const update = (change: Partial<LiveState>): void => setState((previous) => ({ ...previous, ...change }))
    return follow({ topic, filter }, update, ({ records, share }) => {
      waiting.current.records = [...records.sort(newestFirst), ...waiting.current.records].slice(0, SHOWN_MAX)
      waiting.current.count += records.length
      update({ share, waitingCount: waiting.current.count, ...(share < 1 && { hasGap: true }) })
      if (!isUserReading()) resume()
    })
  }, [topic, filter])
  return { ...state, resume }
}

/** Keeps a stream open until the broker refuses it. Returns a function that closes it. */
function follow(
  request: { readonly topic: string; readonly filter: string },
  update: (change: Partial<LiveState>) => void,
  onRecords: (event: LiveRecords) => void,
): () => void {
  const stop = new AbortController()
  const connect = (): void => {
    if (stop.signal.aborted) return
    const source = new EventSource(urlOf('followRecords', { ...request, decode: 'text' }))
    const end = async (problem: ApiError | null): Promise<void> => {
      source.close()
      update({ isConnected: false, hasGap: true })
      // A stream does not tell why it was refused, but a search is refused for the same reasons.
      const error = problem ?? (await callApi('searchRecords', { ...request, limit: 1 }).then(() => null, errorOf))
      if (stop.signal.aborted) return
      if (error === null || error.retriable) setTimeout(connect, RECONNECT_MS)
      else update({ error })
    }
    stop.signal.onabort = () => source.close()
    source.addEventListener('open', () => update({ isConnected: true }))
    source.addEventListener('records', ({ data }) => onRecords(JSON.parse(data)))
    source.addEventListener('problem', ({ data }) => end(JSON.parse(data)))
    source.addEventListener('error', () => end(null))
  }
  connect()
  return () => stop.abort()
}

function errorOf(error: unknown): ApiError | null {
  return error instanceof ApiResponseError ? error.error : null
}

function newestFirst(a: ApiRecord, b: ApiRecord): number {
  return (b.timestamp ?? 0) - (a.timestamp ?? 0) || b.offset - a.offset
}
