/**
 * The audit log of authentications and denials. Clients retry failures, so an event is logged only the first time that
 * it occurs in a minute. Its repeats are then summarized in one line with a count.
 *
 * Names are untrusted input, so they are truncated; the logger escapes them.
 */
import type { Clock } from '../runtime/clock.ts'
import type { EventLog } from '../runtime/event-log.ts'

export interface AuditEvent {
  readonly event: 'login' | 'refused' | 'would be refused' | 'changed' | 'exported'
  readonly principal: string
  /** The client's IP address, without the port. */
  readonly address: string
  readonly clientId: string
  /** Further fields: mechanism, reason, operation, resource, the deciding ACL. */
  readonly details: Readonly<Record<string, string | number>>
}

const PERIOD_MS = 60_000
const TEXT_CHARS_MAX = 256
/** Maximum number of distinct events being counted. Beyond it, new events are logged at every occurrence. */
const EVENTS_MAX = 1_000

export class AuditLog {
  readonly #clock: Pick<Clock, 'monotonicMs' | 'schedule'>
  readonly #logger: Pick<EventLog, 'info'>
  /** Repeat count of each event, by its text. */
  readonly #repeatCounts = new Map<string, number>()

  constructor(clock: Pick<Clock, 'monotonicMs' | 'schedule'>, logger: Pick<EventLog, 'info'>) {
    this.#clock = clock
    this.#logger = logger
  }

  write({ event, details, ...caller }: AuditEvent): void {
    const fields = truncateStrings({ event, ...caller, ...details })
    const key = JSON.stringify(fields)
    const count = this.#repeatCounts.get(key)
    if (count !== undefined) {
      this.#repeatCounts.set(key, count + 1)
      return
    }
    this.#logger.info(fields, `audit: ${event}`)
    if (this.#repeatCounts.size >= EVENTS_MAX) return
    this.#repeatCounts.set(key, 0)
    this.#clock.schedule(PERIOD_MS, () => {
      const repeatCount = this.#repeatCounts.get(key) ?? 0
      this.#repeatCounts.delete(key)
      if (repeatCount > 0) this.#logger.info({ ...fields, count: repeatCount }, `audit: ${event}, again`)
    })
  }
}

function truncateStrings(fields: Readonly<Record<string, string | number>>): Record<string, string | number> {
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [
      name,
      typeof value === 'string' ? value.slice(0, TEXT_CHARS_MAX) : value,
    ]),
  )
}
