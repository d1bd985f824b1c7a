/** Test helpers that run the history checker on a list of events. */
import type { AnomalyKind } from '../anomaly.ts'
import { HistoryChecker, type Verdict } from '../history-checker.ts'
import type { HistoryEvent } from '../history-event.ts'

/** An event without its timestamp `at`. `check` uses the event's index in the list as the timestamp. */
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
