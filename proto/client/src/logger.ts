/**
 * The logger interface of the client libraries. It is a small subset of pino's interface, so any logger can be adapted.
 */

/** Writes one log line. As in pino, the fields come first and then the message. */
export type LogMethod = (fields: object, message: string) => void

export interface Logger {
  readonly debug: LogMethod
  readonly info: LogMethod
  readonly warn: LogMethod
  readonly error: LogMethod
}

const ignore: LogMethod = () => {}

/** The default, because a library should not write to the application's output unless asked to. */
export const SILENT_LOGGER: Logger = { debug: ignore, info: ignore, warn: ignore, error: ignore }

/**
 * Wraps a logger so that it never throws. Lost lines are counted, and the count is logged once the logger works again.
 */
export function guardLogger(logger: Logger): Logger {
  let lostCount = 0
  const method =
    (level: keyof Logger): LogMethod =>
    (fields, message) => {
      try {
        if (lostCount > 0) logger.warn({ lostCount }, `${lostCount} lines were lost: the logger could not write them`)
        lostCount = 0
        logger[level](fields, message)
      } catch {
        lostCount++
      }
    }
  return { debug: method('debug'), info: method('info'), warn: method('warn'), error: method('error') }
}
