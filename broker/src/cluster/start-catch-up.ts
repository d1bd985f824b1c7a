/**
 * Waits at startup until the broker has applied the metadata log up to its own registration. Only then does it know
 * which replicas to hold. Other brokers must send the log, so the wait lasts as long as they are unreachable.
 */
import { withAbort } from '@stratalog/proto/waiting'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import type { MetadataLog } from '../metadata/metadata-log.ts'
import type { Clock } from '../runtime/clock.ts'
import type { EventLog } from '../runtime/event-log.ts'

const WARNING_INTERVAL_MS = 5_000
/** After this many warnings without progress, the registration counts as outdated. */
const STALLED_WARNINGS_MAX = 6

interface Registration {
  readonly run: string
  /** End offset (exclusive) of the registration in the metadata log. */
  readonly metadataOffset: number
  readonly metadataGeneration: number
}

interface Context {
  readonly brokerId: number
  readonly clock: Pick<Clock, 'every'>
  readonly logger: Pick<EventLog, 'warn'>
}

/**
 * `outdated`: the broker's replica of the metadata log has other records at the registration's offset, or a later
 * generation, as after a recovery of the controllers. The log may then never reach that offset. A log that stays
 * below the offset may have been restored from a snapshot, which only a new registration shows.
 */
type Outcome = 'applied' | 'outdated'

/**
 * Resolves once the registration is applied or outdated, and logs a warning every five seconds until then.
 * Errors: SHUTTING_DOWN when `signal` aborts, and any error of MetadataLog.whenApplied.
 */
export async function catchUpAtStart(
  metadataLog: Pick<MetadataLog, 'whenApplied' | 'onAdvance' | 'image'>,
  registration: Registration,
  { brokerId, clock, logger }: Context,
  signal: AbortSignal | undefined,
): Promise<Outcome> {
  const { metadataOffset: registeredAt } = registration
  const text = 'waiting for the metadata of the cluster: its controllers must reach this broker at its peer address'
  const { promise, resolve, reject } = Promise.withResolvers<Outcome>()
  let stalled = { appliedEnd: metadataLog.image.metadataOffset, count: 0 }
  const stopWarning = clock.every(WARNING_INTERVAL_MS, () => {
    const appliedEnd = metadataLog.image.metadataOffset
    logger.warn({ appliedEnd, registeredAt }, text)
    stalled = { appliedEnd, count: appliedEnd === stalled.appliedEnd ? stalled.count + 1 : 0 }
    if (stalled.count === STALLED_WARNINGS_MAX) resolve('outdated')
  })
  const check = (): void => {
    const outcome = outcomeOf(metadataLog.image, brokerId, registration)
    if (outcome !== null) resolve(outcome)
  }
  const stopChecking = metadataLog.onAdvance(check)
  metadataLog.whenApplied(registeredAt).catch(reject)
  check()
  try {
    return await withAbort(promise, signal, 'SHUTTING_DOWN')
  } finally {
    stopChecking()
    stopWarning()
  }
}

function outcomeOf(image: MetadataImage, brokerId: number, registration: Registration): Outcome | null {
  const { run, metadataOffset, metadataGeneration } = registration
  const broker = image.brokers.get(brokerId)
  if (broker === undefined) return null
  // A log that was recovered or restored from a snapshot has other records at this offset.
  if (image.metadataOffset >= metadataOffset)
    return [broker.run, ...broker.formerRuns].includes(run) ? 'applied' : 'outdated'
  return broker.metadataGeneration > metadataGeneration ? 'outdated' : null
}
