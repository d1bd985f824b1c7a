/** Reads the event histories that a chaos run has recorded, merges them by time, and checks them for anomalies. */
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { HistoryChecker, mergeEvents, type Verdict } from '../../history/index.ts'
import { type FaultGaps, UnavailabilityTracker } from '../../history/unavailability.ts'
import { readHistory } from '../workload/history-file.ts'

export interface HistoryFindings {
  readonly verdict: Verdict
  readonly faults: readonly FaultGaps[]
  /** High watermarks that the final reads reported, by partition number. */
  readonly finalHighWatermarks: ReadonlyMap<number, number>
}

/** How long after a fault's end a gap in the writes is still attributed to it, ms. */
const FAULT_ATTRIBUTION_MS = 3000

/**
 * Checks all `.ndjson` files of the directory. Throws HistoryFormatError if an event is malformed.
 * @param durability the durability that `acks=all` acknowledgements must report; null = any.
 */
export async function checkHistories(directory: string, durability: string | null): Promise<HistoryFindings> {
  const names = (await readdir(directory)).filter((name) => name.endsWith('.ndjson')).sort()
  const checker = new HistoryChecker(durability)
  const unavailability = new UnavailabilityTracker(FAULT_ATTRIBUTION_MS)
  const finalHighWatermarks = new Map<number, number>()
  for await (const event of mergeEvents(names.map((name) => readHistory(join(directory, name))))) {
    checker.add(event)
    unavailability.add(event)
    if (event.kind === 'final') finalHighWatermarks.set(event.partition, event.highWatermark)
  }
  return { verdict: checker.finish(), faults: unavailability.faults(), finalHighWatermarks }
}
