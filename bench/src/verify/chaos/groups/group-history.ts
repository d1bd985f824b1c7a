/**
 * Writes and reads the files that record the events of a fault-injection test of consumer groups. Writes are not
 * buffered, so the `processed` event of a record is in the file before the member commits that record's offset.
 */
import { HistoryFile, readLines } from '../workload/history-file.ts'
import type { GroupEvent } from './group-event.ts'

export type GroupHistory = HistoryFile<GroupEvent>

export function openGroupHistory(path: string): GroupHistory {
  return new HistoryFile<GroupEvent>(path, 0)
}

/** Skips the last line if it is incomplete, which happens when the process was killed. */
export async function* readGroupHistory(path: string): AsyncGenerator<GroupEvent> {
  for await (const line of readLines(path)) if (line.endsWith('}')) yield JSON.parse(line) as GroupEvent
}
