/** Record headers that carry the options of a job. Producers of any protocol may set them; numbers are decimal text. */
export const JOB_HEADERS = {
  /** Milliseconds after its timestamp at which the job expires. */
  ttlMs: 'stratalog.ttl-ms',
  /** The id with which the job, or its schedule, was put. */
  putId: 'stratalog.job-id',
  /** Replaces `queue.attempts`. */
  attempts: 'stratalog.attempts',
  /** Delay before the first retry; it doubles with each further attempt. */
  backoffMs: 'stratalog.backoff-ms',
  /** Upper limit of that delay. */
  backoffMaxMs: 'stratalog.backoff-max-ms',
  /** The only group that receives the job. Set when a dead letter is redriven. */
  onlyGroup: 'stratalog.only-group',
  /** If present, the job does not expire, whatever `ttlMs` and `queue.ttl.ms` specify. Set when a dead letter is redriven. */
  redriven: 'stratalog.redriven',
} as const
