/**
 * History files of a consumer group fault-injection run. They are unbuffered, so a member's `processed` events are in
 * the file before it commits their offsets.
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
