/** Fetches trends (time series of the last hour) for the visible rows of a topic or group list, in one request. */
import type { TrendList, Values } from '@stratalog/proto/http-api'
import { useRef, useState } from 'preact/hooks'
import { callApi } from './client.ts'
import { useSource } from './source.ts'

type Kind = 'topics' | 'groups'

const NAMES_MAX = 200
const POLL_INTERVAL_MS = 60_000
/** Debounce delay, because the visible rows change quickly while the user types or scrolls. */
const DEBOUNCE_MS = 200

export interface Trends {
  readonly valuesOf: (name: string) => Values
  /** Call this when the visible names change. */
  readonly setVisibleNames: (names: readonly string[]) => void
}

export function useTrends(kind: Kind): Trends {
  const [joinedNames, setJoinedNames] = useState('')
  // Trends that are already drawn stay visible while others are fetched.
  const loadedTrends = useRef<TrendList[Kind]>({})
  const load = async (): Promise<TrendList[Kind]> =>
    joinedNames === '' ? {} : (await callApi('listTrends', { [kind]: joinedNames }))[kind]
  const timer = useRef<ReturnType<typeof setTimeout>>(undefined)
  const source = useSource(`trends ${kind} ${joinedNames}`, load, POLL_INTERVAL_MS)
  Object.assign(loadedTrends.current, source.data.value)
  return {
    valuesOf: (name) => loadedTrends.current[name] ?? [],
    setVisibleNames: (next) => {
      clearTimeout(timer.current)
      timer.current = setTimeout(
        () => setJoinedNames(next.slice(0, NAMES_MAX).map(escapeListItem).join(',')),
        DEBOUNCE_MS,
      )
    },
  }
}

/** Escapes a name for a comma-separated list. */
function escapeListItem(name: string): string {
  return name.replaceAll('%', '%25').replaceAll(',', '%2C')
}
