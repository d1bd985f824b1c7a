/**
 * Events of a work queue fault-injection run, in one NDJSON file per process. Times are milliseconds of the host's
 * monotonic clock, which all processes share.
 *
 * Each job carries its number in its value. Its id (partition and offset) distinguishes two records of the same job.
 */
import type { FaultEvent } from '../../history/index.ts'
import type { ProcessChange } from '../groups/group-event.ts'
import { HistoryFile, readLines } from '../workload/history-file.ts'

interface Timed {
  readonly at: number
}

/** One delivery of a job. */
export interface SeenDelivery {
  readonly job: number
  readonly id: string
  readonly attempt: number
  /**
   * The worker's own count of deliveries, which identifies this one. `attempt` cannot do that, because a new
   * coordinator may repeat an attempt number.
   */
  readonly serial: number
}

export type JobOutcome = 'done' | 'retry' | 'fail'

export type JobEvent = Timed &
  (
    | { readonly kind: 'put'; readonly job: number; readonly delayMs: number }
    /** `put` has resolved. */
    | { readonly kind: 'stored'; readonly job: number }
    /** A worker has begun to process the job. */
    | ({ readonly kind: 'begun' } & SeenDelivery)
    /** The worker is about to send the job's outcome (`how`) to the broker. */
    | ({ readonly kind: 'ending'; readonly how: JobOutcome } & SeenDelivery)
    /** The broker has responded. `refusal` is its error code, or null if it accepted the outcome. */
    | ({ readonly kind: 'ended'; readonly how: JobOutcome; readonly refusal: string | null } & SeenDelivery)
    /** The worker was notified that it has lost the job, which is redelivered to another worker. */
    | ({ readonly kind: 'lost' } & SeenDelivery)
    /** The job was found among the dead letters at the end of the run. */
    | { readonly kind: 'dead'; readonly job: number; readonly attempt: number }
    /** The cluster has recovered. Until the next fault begins, new jobs must be delivered promptly. */
    | { readonly kind: 'calm' }
    | { readonly kind: 'process'; readonly source: string; readonly what: ProcessChange }
  )

export type QueueEvent = JobEvent | FaultEvent

export type QueueHistory = HistoryFile<QueueEvent>

/** Opens an unbuffered history, so that the events of a killed process are not lost. */
export function openQueueHistory(path: string): QueueHistory {
  return new HistoryFile<QueueEvent>(path, 0)
}

/** Reads a history. Skips the last line if it is incomplete, which happens when the process was killed. */
export async function* readQueueHistory(path: string): AsyncGenerator<QueueEvent> {
  for await (const line of readLines(path)) if (line.endsWith('}')) yield JSON.parse(line) as QueueEvent
}
