/** Converts any error of a request into an error for clients. */
import { InvariantError, isStratalogError, StratalogError } from '@stratalog/proto'
import type { EventLog } from './event-log.ts'

/** @param during what failed: a method's path, or words. */
export type NameError = (error: unknown, during: string) => StratalogError

/**
 * An error that is not ours is logged.
 *
 * @param onInvariantBroken must end the process, which can no longer vouch for its data, or, in tests, take note.
 */
export function errorNamer(
  logger: Pick<EventLog, 'error'>,
  onInvariantBroken: (error: InvariantError) => void,
): NameError {
  return (error, during) => {
    if (isStratalogError(error)) return error
    if (error instanceof InvariantError) onInvariantBroken(error)
    else logger.error({ error, during }, 'unexpected error while handling a request')
    const reason = error instanceof Error ? error.message : error
    return new StratalogError('UNKNOWN_SERVER_ERROR', `${during} failed: ${reason}`)
  }
}
