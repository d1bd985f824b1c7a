/** History files of a group run, written without a buffer: an offset is committed only when its records are in the file. */
import { HistoryFile, readLines } from '../workload/history-file.ts'
import type { GroupEvent } from './group-event.ts'

export type GroupHistory = HistoryFile<GroupEvent>

export function openGroupHistory(path: string): GroupHistory {
  return new HistoryFile<GroupEvent>(path, 0)
}

/** The last line of a process that was killed may be cut off: it is left out. */
export async function* readGroupHistory(path: string): AsyncGenerator<GroupEvent> {
  for await (const line of readLines(path)) if (line.endsWith('}')) yield JSON.parse(line) as GroupEvent
}
