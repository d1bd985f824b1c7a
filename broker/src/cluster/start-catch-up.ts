/**
 * Waits at startup until the broker has applied the metadata log up to its own registration. Only then does it know
 * which replicas to hold. Other brokers must send the log, so the wait lasts as long as they are unreachable.
 */
import { withAbort } from '@stratalog/proto/waiting'
import type { MetadataLog } from '../metadata/metadata-log.ts'
import type { Clock } from '../runtime/clock.ts'
import type { EventLog } from '../runtime/event-log.ts'

const WARNING_INTERVAL_MS = 5_000

/**
 * Resolves once the registration is applied, and logs a warning every five seconds until then.
 * Errors: SHUTTING_DOWN when `signal` aborts, and any error of MetadataLog.whenApplied.
 * @param registeredAt end offset (exclusive) of the registration in the metadata log.
 */
export async function catchUpAtStart(
  metadataLog: Pick<MetadataLog, 'whenApplied' | 'appliedEnd'>,
  registeredAt: number,
  { clock, logger }: { readonly clock: Pick<Clock, 'every'>; readonly logger: Pick<EventLog, 'warn'> },
  signal: AbortSignal | undefined,
): Promise<void> {
  const text = 'waiting for the metadata of the cluster: its controllers must reach this broker at its peer address'
  const stopWarning = clock.every(WARNING_INTERVAL_MS, () =>
    logger.warn({ appliedEnd: metadataLog.appliedEnd, registeredAt }, text),
  )
  try {
    await withAbort(metadataLog.whenApplied(registeredAt), signal, 'SHUTTING_DOWN')
  } finally {
    stopWarning()
  }
}
