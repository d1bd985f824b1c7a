/** Converts any error that is thrown while a request is handled into a StratalogError for the client. */
import { InvariantError, isStratalogError, StratalogError } from '@stratalog/proto'
import type { EventLog } from './event-log.ts'

/** Converts an error. `during` names the failed operation, as a method path or a description. */
export type ErrorConverter = (error: unknown, during: string) => StratalogError

/**
 * Creates the converter, which logs unexpected errors.
 *
 * @param onInvariantBroken must exit the process, because the process's state can no longer be trusted. Tests may
 *   record the error instead.
 */
export function createErrorConverter(
  logger: Pick<EventLog, 'error'>,
  onInvariantBroken: (error: InvariantError) => void,
): ErrorConverter {
  return (error, during) => {
    if (isStratalogError(error)) return error
    if (error instanceof InvariantError) onInvariantBroken(error)
    else logger.error({ error, during }, 'unexpected error while handling a request')
    const reason = error instanceof Error ? error.message : error
    return new StratalogError('UNKNOWN_SERVER_ERROR', `${during} failed: ${reason}`)
  }
}
