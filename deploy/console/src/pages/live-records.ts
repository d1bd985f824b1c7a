/**
 * Streams records as they are committed. New ones are held back while the user reads the list, so that no row moves
 * under the pointer.
 */
import type { ApiError, Record as ApiRecord, LiveRecords } from '@stratalog/proto/http-api'
import { useEffect, useRef, useState } from 'preact/hooks'
import { urlOf } from '../api/client.ts'

export interface LiveState {
  /** The records to show, the newest first. */
  readonly records: readonly ApiRecord[]
  /** Number of new records that are not shown yet. */
  readonly waitingCount: number
  /** The fraction of new records that the broker sent; below 1 if it samples. */
  readonly share: number
  readonly isConnected: boolean
  /** The error that ended the stream. */
  readonly error: ApiError | null
}

const SHOWN_MAX = 500
const INITIAL_STATE: LiveState = { records: [], waitingCount: 0, share: 1, isConnected: false, error: null }

/**
 * Follows the topic's new records while `isOn` is true. The returned `resume` shows the records that were held back.
 * @param isUserReading whether the user is reading the list.
 */
export function useLiveRecords(
  topic: string,
  filter: string,
  isOn: boolean,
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
    if (!isOn) return
    const source = new EventSource(urlOf('followRecords', { topic, filter, decode: 'text' }))
    source.addEventListener('open', () => setState((previous) => ({ ...previous, isConnected: true })))
    source.addEventListener('error', () => setState((previous) => ({ ...previous, isConnected: false })))
    source.addEventListener('records', (event) => {
      const { records, share } = JSON.parse(event.data) as LiveRecords
      waiting.current.records = [...records.sort(newestFirst), ...waiting.current.records].slice(0, SHOWN_MAX)
      waiting.current.count += records.length
      setState((previous) => ({ ...previous, share, waitingCount: waiting.current.count }))
      if (!isUserReading()) resume()
    })
    source.addEventListener('problem', (event) => {
      // Close the stream, or the browser would reconnect automatically.
      source.close()
      setState((previous) => ({ ...previous, error: JSON.parse(event.data) as ApiError }))
    })
    return () => source.close()
  }, [topic, filter, isOn])
  return { ...state, resume }
}

function newestFirst(a: ApiRecord, b: ApiRecord): number {
  return (b.timestamp ?? 0) - (a.timestamp ?? 0) || b.offset - a.offset
}
