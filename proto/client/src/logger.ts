/** The logger interface of the client libraries: the part of pino's that they use, so that any logger fits. */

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

/** Protects the libraries from a logger that throws. Lost lines are counted, and reported when it works again. */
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
