/** The history format of fault-injection runs and its checker, shared by the chaos suite and the broker simulation. */
export { ANOMALIES, type AnomalyCount, type AnomalyKind } from './anomaly.ts'
export { HistoryChecker, type HistoryTotals, type Verdict } from './history-checker.ts'
export {
  type FaultEvent,
  type HistoryEvent,
  HistoryFormatError,
  type OffsetRange,
  parseEvent,
  type TransactionOutcome,
  type ValueRun,
} from './history-event.ts'
export { mergeEvents } from './merge-events.ts'
export { decodeValue, encodeValue, VALUE_BYTES_MIN, type ValueName } from './value-bytes.ts'
