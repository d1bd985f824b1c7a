/** Handlers for the cluster's history: per-minute metrics and the list of changes. */
import type { ClusterOperations, History } from '@stratalog/proto/http-api'
import { invalidField } from '../../../service/invalid-field.ts'
import type { MinuteValues } from '../../../service/statistics/history.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'

type Operations = Pick<ClusterOperations, 'readHistory' | 'listTrends' | 'listChanges'>

export function historyHandlers({ services }: HandlerOptions): Handlers<Operations> {
  const { minuteHistory, changes } = services.history
  return {
    readHistory: async (call, query): Promise<History> => {
      const { endAtMs, recordsIn, bytesIn, bytesOut, writeP99Ms, lagMs, lagRecords } = await minuteHistory.read(
        call,
        query,
      )
      return {
        endAtMs,
        recordsInPerSecond: [...recordsIn],
        bytesInPerSecond: [...bytesIn],
        bytesOutPerSecond: [...bytesOut],
        writeP99Ms: [...writeP99Ms],
        lagMs: [...lagMs],
        lagRecords: [...lagRecords],
      }
    },
    listTrends: async (call, { topics, groups }) => {
      const trends = await minuteHistory.trends(call, parseNames('topics', topics), parseNames('groups', groups))
      const { endAtMs } = trends
      return { endAtMs, topics: toJsonObject(trends.topics), groups: toJsonObject(trends.groups) }
    },
    listChanges: async (call, { limit }) => {
      return { changes: (await changes.list(call, limit)).map((change) => ({ ...change, place: { ...change.place } })) }
    },
  }
}

/** Parses a comma-separated list of percent-encoded names. Errors: INVALID_REQUEST. */
function parseNames(parameter: string, text: string): string[] {
  try {
    return text === '' ? [] : text.split(',').map(decodeURIComponent)
  } catch {
    throw invalidField(
      parameter,
      `${parameter} has a % that is not followed by two hexadecimal digits: write it as %25`,
    )
  }
}

function toJsonObject(values: ReadonlyMap<string, MinuteValues>): Record<string, (number | null)[]> {
  return Object.fromEntries(Array.from(values, ([name, list]) => [name, [...list]]))
}
