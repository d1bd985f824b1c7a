/**
 * The broker's log: JSON lines from pino, written synchronously so that the last line before a crash is not lost.
 * Nothing is logged per batch or request at `info`. See {@link LogDestination} for logs that cannot be written.
 */
import { escapeControls } from '@stratalog/proto/terminal-text'
import pino from 'pino'
import { LogDestination } from './log-destination.ts'

export type Logger = pino.Logger

export interface LoggerOptions {
  readonly level: string
  readonly brokerId: number
  /** File descriptor, default 2 (standard error), or the path of a file to append to. */
  readonly destination?: number | string
}

/** Creates the root logger. Components derive their own with `child({ topic, partition })`. */
export function createLogger(options: LoggerOptions): Logger {
  const { level, brokerId, destination = 2 } = options
  const lossNotice = (lostCount: number, reason: string): string => {
    const msg = `${lostCount} lines of this log were lost: it could not be written (${reason})`
    return `${JSON.stringify({ level: 'warn', time: utcTime(Date.now()), brokerId, lostCount, reason, msg })}\n`
  }
  return pino(
    {
      level,
      base: { brokerId },
      timestamp: () => `,"time":"${utcTime(Date.now())}"`,
      formatters: { level: (label) => ({ level: label }) },
      serializers: { error: describeError, err: describeError },
      // Names chosen by clients may contain C1 and bidirectional control characters, which JSON does not escape.
      hooks: { streamWrite: escapeControls },
    },
    new LogDestination(destination, lossNotice),
  )
}

/** The audit log ignores `log.level`, unless the broker starts without a log, as an embedded one does. */
export function auditLoggerOf(logger: Logger): Logger {
  if (logger.level === 'silent') return logger
  // A child that is created with its parent's level would follow that level's changes.
  return Object.assign(logger.child({}), { level: 'info' })
}

/**
 * Formats a time like `toISOString`. That method is avoided because its first call maps 8 MB of Node's binary into
 * memory.
 */
function utcTime(atMs: number): string {
  const at = new Date(atMs)
  const digits = (value: number, count = 2): string => String(value).padStart(count, '0')
  const day = `${at.getUTCFullYear()}-${digits(at.getUTCMonth() + 1)}-${digits(at.getUTCDate())}`
  const time = `${digits(at.getUTCHours())}:${digits(at.getUTCMinutes())}:${digits(at.getUTCSeconds())}`
  return `${day}T${time}.${digits(at.getUTCMilliseconds(), 3)}Z`
}

/** Serializes an error with its code, hint and causes. */
function describeError(error: unknown): unknown {
  if (!(error instanceof Error)) return error
  const { code, hint } = error as { code?: unknown; hint?: unknown }
  return {
    type: error.name,
    ...(code === undefined ? {} : { code }),
    message: error.message,
    ...(hint === undefined ? {} : { hint }),
    stack: error.stack,
    ...(error.cause === undefined ? {} : { cause: describeError(error.cause) }),
  }
}
