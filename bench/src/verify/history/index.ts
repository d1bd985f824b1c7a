/**
 * A history is the log of the writes, reads and faults of a fault-injection test. This module exports its format and
 * the checker that finds anomalies in it. The chaos suite and the broker simulation both use them.
 */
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
export { decodeValue, encodeValue, VALUE_BYTES_MIN, type ValueId } from './value-bytes.ts'
