/** Checks a history that is written out in a test, with its events in list order. */
import type { AnomalyKind } from '../anomaly.ts'
import { HistoryChecker, type Verdict } from '../history-checker.ts'
import type { HistoryEvent } from '../history-event.ts'

/** An event without `at`, which is derived from its position in the list. */
export type Untimed<E> = E extends HistoryEvent ? Omit<E, 'at'> : never

export function check(events: readonly Untimed<HistoryEvent>[]): Verdict {
  return verdictOf(events.map((event, index) => ({ ...event, at: index }) as HistoryEvent))
}

export function verdictOf(events: readonly HistoryEvent[]): Verdict {
  const checker = new HistoryChecker('fsynced')
  for (const event of events) checker.add(event)
  return checker.finish()
}

/** The kinds of illegal anomalies in a verdict. */
export function illegalKinds(verdict: Verdict): AnomalyKind[] {
  return verdict.anomalies.filter(({ illegal }) => illegal).map(({ kind }) => kind)
}
