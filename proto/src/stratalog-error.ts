/**
 * The error class of the public API, returned by brokers and thrown by clients.
 *
 * `code` is a name from the error table (docs/errors.md); the message and the hint are for people. Broken invariants
 * are InvariantErrors and are never converted to this class.
 */
import { ERRORS, type ErrorName } from './error-codes.ts'

/** The leader of a partition, as named by a broker. */
export interface LeaderHint {
  /** `null` when no leader is known. */
  readonly leaderId: number | null
  /** 0 if the partition has never had a leader. */
  readonly leaderEpoch: number
  readonly host: string | null
  readonly port: number | null
}

export interface StratalogErrorOptions {
  readonly cause?: unknown
  readonly topic?: string
  readonly partition?: number
  readonly leader?: LeaderHint
  /** Overrides the error table's hint with a more specific one. */
  readonly hint?: string
  /** Machine-readable details, such as field, limit, logStartOffset, visibleEnd. */
  readonly metadata?: Readonly<Record<string, string>>
  /** Overrides the error table's value, because a repetition of the call could apply it twice. */
  readonly retriable?: false
}

/** Identifies a StratalogError across copies of this package in one process, such as two releases or a bundled copy. */
const BRAND: unique symbol = Symbol.for('stratalog.error') as never

/** An error of the public API. `instanceof` also recognizes errors that another copy of this package created. */
export class StratalogError extends Error {
  override readonly name: string = 'StratalogError'
  /** A stable name, such as `UNKNOWN_TOPIC_OR_PARTITION`. */
  readonly code: ErrorName
  readonly topic: string | null
  readonly partition: number | null
  readonly leader: LeaderHint | null
  /** The suggested action. */
  readonly hint: string
  readonly metadata: Readonly<Record<string, string>>
  readonly #retriable: false | undefined

  /** @param message what happened, with field, value and limit; default: the table's text. */
  constructor(code: ErrorName, message?: string, options: StratalogErrorOptions = {}) {
    super(message ?? ERRORS[code].text, options.cause === undefined ? undefined : { cause: options.cause })
    this.code = code
    this.topic = options.topic ?? null
    this.partition = options.partition ?? null
    this.leader = options.leader ?? null
    this.hint = options.hint ?? ERRORS[code].whatToDo
    this.metadata = options.metadata ?? {}
    this.#retriable = options.retriable
  }

  /**
   * Creates an error for a response to a client. It has no stack trace, because capturing the trace is the main cost of
   * an error. Use it for errors that a broker may return in large numbers.
   */
  static withoutStack(code: ErrorName, message?: string, options?: StratalogErrorOptions): StratalogError {
    const { stackTraceLimit } = Error
    Error.stackTraceLimit = 0
    try {
      return new StratalogError(code, message, options)
    } finally {
      Error.stackTraceLimit = stackTraceLimit
    }
  }

  static override [Symbol.hasInstance](value: unknown): boolean {
    // biome-ignore lint/complexity/noThisInStatic: subclasses inherit this method, and `this` is then the subclass
    if (this !== StratalogError) return Function.prototype[Symbol.hasInstance].call(this, value)
    return typeof value === 'object' && value !== null && BRAND in value
  }

  get [BRAND](): true {
    return true
  }

  /** The error's numeric code in the error table. */
  get number(): number {
    return ERRORS[this.code].code
  }

  /** Whether the same request may succeed later. */
  get retriable(): boolean {
    return this.#retriable ?? ERRORS[this.code].retriable
  }
}

export function isStratalogError(value: unknown, code?: ErrorName): value is StratalogError {
  return value instanceof StratalogError && (code === undefined || value.code === code)
}

/** Returns a handler for `catch` that replaces the error with this code by `fallback`, and rethrows any other. */
export function fallbackOn<Fallback>(code: ErrorName, fallback: Fallback): (error: unknown) => Fallback {
  return (error) => {
    if (isStratalogError(error, code)) return fallback
    throw error
  }
}

/** Returns a StratalogError unchanged, and wraps any other thrown value as the cause of UNKNOWN_SERVER_ERROR. */
export function asStratalogError(thrown: unknown): StratalogError {
  if (thrown instanceof StratalogError) return thrown
  return new StratalogError('UNKNOWN_SERVER_ERROR', String(thrown), { cause: thrown })
}

/** Returns the message of any thrown value. */
export function messageOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown)
}
