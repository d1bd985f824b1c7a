/** A logging interface that depends on no library. pino's loggers satisfy it. */
export interface EventLog {
  info(fields: object, message: string): void
  warn(fields: object, message: string): void
  error(fields: object, message: string): void
}
