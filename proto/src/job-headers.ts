/** Record headers that carry the options of a job. Producers of any protocol may set them; numbers are decimal text. */
export const JOB_HEADERS = {
  /** The job's time to live, in milliseconds from its record timestamp. */
  ttlMs: 'stratalog.ttl-ms',
  /** The id that the producer gave to the job, or to the schedule that created the job. */
  putId: 'stratalog.job-id',
  /** The maximum number of attempts. Overrides the setting `queue.attempts`. */
  attempts: 'stratalog.attempts',
  /** Delay before the first retry; it doubles with each further attempt. */
  backoffMs: 'stratalog.backoff-ms',
  /** Upper limit of that delay. */
  backoffMaxMs: 'stratalog.backoff-max-ms',
  /** The job's priority, `high` or `low`. Set only if the partition does not imply it: see {@link jobPlacement}. */
  priority: 'stratalog.priority',
  /** With `skip`, a schedule skips a run while its previous run is unfinished. */
  overlap: 'stratalog.overlap',
  /** The only group that receives the job. Set when a dead letter is redriven (sent back to a queue). */
  onlyGroup: 'stratalog.only-group',
  /**
   * The queue to which the job was redriven. A redriven job does not expire. Its `onlyGroup` header applies only in
   * this queue.
   */
  redriven: 'stratalog.redriven',
  /** The id that a redriven job had when it failed. It applies only in the queue that `redriven` names. */
  originalId: 'stratalog.original-id',
} as const

/** Values of the priority header, by priority level. */
const PRIORITY_NAMES = ['normal', 'high', 'low'] as const

/**
 * Chooses the partition for a job in a queue with priorities. Normally each priority has its own partition. If the
 * queue is also ordered by key, all jobs with a key go to partition 0, because order holds only within a partition.
 *
 * @param level 0 = normal, 1 = high, 2 = low.
 * @param isOrderedByKey whether the queue is ordered by key and the job has a key.
 * @returns the partition, and the value of the priority header; null = no header.
 */
export function jobPlacement(
  level: number,
  isOrderedByKey: boolean,
): { readonly partition: number; readonly priorityHeader: string | null } {
  if (!isOrderedByKey || level === 0) return { partition: level, priorityHeader: null }
  return { partition: 0, priorityHeader: PRIORITY_NAMES[level] ?? null }
}
