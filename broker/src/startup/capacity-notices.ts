/** Logs the capacities that this broker reaches, and keeps a notice about each for a while. */
import { BROKER_NOTICES } from '@stratalog/proto'
import { CAPACITIES, type CapacityName, onCapacityReached } from '../runtime/capacities.ts'
import type { Clock } from '../runtime/clock.ts'
import type { EventLog } from '../runtime/event-log.ts'
import { RateLimitedWarnings } from '../runtime/rate-limited-warnings.ts'
import type { Teardown } from '../runtime/teardown.ts'

const NOTICE_MS = 600_000

/** Returns a function that returns the current notices. They name no topic or group, which not every user may see. */
export function watchCapacities(clock: Clock, logger: EventLog, teardown: Teardown): () => readonly string[] {
  const warnings = new RateLimitedWarnings(logger, clock)
  const reachedMs = new Map<CapacityName, number>()
  const textOf = (name: CapacityName): string => `${BROKER_NOTICES.capacity}: ${CAPACITIES[name].subject}`
  const stop = onCapacityReached((capacity, detail) => {
    reachedMs.set(capacity, clock.monotonicMs())
    warnings.warn({ capacity, detail }, textOf(capacity))
  })
  teardown.add('capacity notices', stop)
  return () =>
    [...reachedMs]
      .filter(([, atMs]) => clock.monotonicMs() - atMs < NOTICE_MS)
      .map(([name]) => `${textOf(name)}. See the broker's log, and Capacities in docs/sizing.md`)
}
