/**
 * Exits a process that can no longer trust its own state, after a last log line.
 *
 * Acknowledged data is on disk and is recovered at the next start. The process does not flush or close files and does
 * not answer pending requests, because the code that would do so may be faulty.
 */
import type { Logger } from './logger.ts'

/** Exit status after a broken invariant or an uncaught error (sysexits EX_SOFTWARE). */
export const FAIL_STOP_EXIT_STATUS = 70

/** Logs the error and exits. The log is written synchronously, so the line is not lost. */
export function failStop(logger: Logger, error: unknown): never {
  logger.fatal({ error }, 'this process is exiting because its state can no longer be trusted')
  process.exit(FAIL_STOP_EXIT_STATUS)
}

/** Makes uncaught errors exit the process. Do not call it in an application that embeds a broker. */
export function installFailStop(logger: Logger): void {
  process.on('uncaughtException', (error) => failStop(logger, error))
  process.on('unhandledRejection', (error) => failStop(logger, error))
}
