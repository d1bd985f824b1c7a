/**
 * The options of a job, parsed from its headers. Invalid values are ignored. If a header repeats, the last one wins.
 */
import { JOB_HEADERS } from '@stratalog/proto'
import { PRIORITIES, type Priority } from './priorities.ts'
import type { JobContent } from './queue-types.ts'

/** The options that a job sets for itself. Where an option is null, the queue's setting applies. */
export interface JobOptions {
  ttlMs: number | null
  attemptsMax: number | null
  backoffMs: number | null
  backoffMaxMs: number | null
  /** One of {@link PRIORITIES}. */
  priority: number | null
  /** The only group that receives the job; null = all groups whose bindings (key and header filters) match. */
  onlyGroup: string | null
  /** Whether the job was moved back from the dead-letter queue (redriven). Such a job never expires. */
  isRedriven: boolean
}

const ATTEMPTS_MAX = 1000
const BACKOFF_MS_MAX = 24 * 3_600_000
const OPTION_HEADERS: ReadonlySet<string> = new Set(
  Object.values(JOB_HEADERS).filter(
    (key) => key !== JOB_HEADERS.putId && key !== JOB_HEADERS.originalId && key !== JOB_HEADERS.overlap,
  ),
)

/**
 * Parses a job's options; null if it has none.
 * @param topic the topic that holds the job; null = unknown.
 */
export function optionsOf({ headers }: JobContent, topic: string | null): JobOptions | null {
  let options: JobOptions | null = null
  for (const { key, value } of headers) {
    if (!OPTION_HEADERS.has(key)) continue
    options ??= {
      ttlMs: null,
      attemptsMax: null,
      backoffMs: null,
      backoffMaxMs: null,
      priority: null,
      onlyGroup: null,
      isRedriven: false,
    }
    setOption(options, key, value?.toString() ?? '')
  }
  if (options?.isRedriven && topic !== null) {
    // A redriven job is addressed to one group. If the job was copied to another queue, that group may not exist there,
    // and every other group would skip the job. So the target group applies only in the original queue.
    const redrivenIn = headers.findLast(({ key }) => key === JOB_HEADERS.redriven)?.value?.toString()
    if (redrivenIn !== topic) options.onlyGroup = null
  }
  return options
}

function setOption(options: JobOptions, key: string, text: string): void {
  if (key === JOB_HEADERS.ttlMs) options.ttlMs = integerOf(text, 0, Number.MAX_SAFE_INTEGER)
  else if (key === JOB_HEADERS.attempts) options.attemptsMax = integerOf(text, 1, ATTEMPTS_MAX)
  else if (key === JOB_HEADERS.backoffMs) options.backoffMs = integerOf(text, 0, BACKOFF_MS_MAX)
  else if (key === JOB_HEADERS.backoffMaxMs) options.backoffMaxMs = integerOf(text, 0, BACKOFF_MS_MAX)
  else if (key === JOB_HEADERS.onlyGroup) options.onlyGroup = text === '' ? null : text
  else if (key === JOB_HEADERS.redriven) options.isRedriven = true
  else if (key === JOB_HEADERS.priority) {
    options.priority = Object.hasOwn(PRIORITIES, text) ? PRIORITIES[text as Priority] : null
  }
}

function integerOf(text: string, min: number, max: number): number | null {
  const value = /^\d{1,15}$/.test(text) ? Number(text) : Number.NaN
  return value >= min && value <= max ? value : null
}
