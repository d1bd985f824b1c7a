/** Classifies and describes the values that the handlers of consumers and queues throw. */
import { inspect } from 'node:util'
import { isStratalogError } from '@stratalog/proto'

/** A handler's error, as a dead letter records it. */
export interface JobError {
  /** The code of a StratalogError, the name of another Error, or the type of any other value. */
  readonly name: string
  /** Includes the messages of the error's causes. */
  readonly message: string
  /** Empty if there is none. */
  readonly stack: string
}

const LENGTH_MAX = { name: 255, message: 4096, stack: 8192 }
/** Limits the errors of an AggregateError, and the length of a chain of causes, which may be circular. */
const NESTED_COUNT_MAX = 10

/**
 * Describes any thrown value, including errors from other realms and objects whose getters throw. The message is never
 * empty.
 */
export function describeError(thrown: unknown): JobError {
  const name = textOf(() => (isStratalogError(thrown) ? thrown.code : Object(thrown).name)) || typeof thrown
  let message = ''
  for (const each of withCauses(thrown)) {
    const text = textOf(() => ownMessage(each))
    if (!message.includes(text)) message = message === '' ? text : `${message}: ${text}`
  }
  return {
    name: name.slice(0, LENGTH_MAX.name),
    message: (message || name).slice(0, LENGTH_MAX.message),
    stack: textOf(() => Object(thrown).stack).slice(0, LENGTH_MAX.stack),
  }
}

/** Whether the error has `retriable: false`. StratalogErrors have that property, and applications can set it. */
export function isPermanent(thrown: unknown): boolean {
  return propertyOf(thrown, 'retriable') === false
}

/** Whether the error is a deliberate cancellation, and so unrelated to the record. */
export function isCancellation(thrown: unknown): boolean {
  if (isStratalogError(thrown)) return thrown.code === 'CANCELLED' || thrown.code === 'CLIENT_CLOSED'
  return propertyOf(thrown, 'name') === 'AbortError'
}

/** Whether a timeout caused the error. Node's modules and our clients wrap the reason of an aborted signal. */
export function isTimeout(thrown: unknown): boolean {
  return withCauses(thrown).some(
    (each) => propertyOf(each, 'name') === 'TimeoutError' || propertyOf(each, 'code') === 'HANDLER_TIMED_OUT',
  )
}

function withCauses(thrown: unknown): unknown[] {
  const chain = [thrown]
  for (let cause = propertyOf(thrown, 'cause'); cause !== undefined && cause !== null;) {
    if (chain.push(cause) === NESTED_COUNT_MAX) break
    cause = propertyOf(cause, 'cause')
  }
  return chain
}

/**
 * If a host name has several addresses, Node reports a failed connection as an AggregateError without a message. If a
 * handler and the disposal of its resource both throw, their errors are in a SuppressedError.
 */
function ownMessage(thrown: unknown): string {
  const { name, suppressed, error, code } = Object(thrown)
  const errors: unknown = name === 'SuppressedError' ? [suppressed, error] : Object(thrown).errors
  const nested = Array.isArray(errors) ? errors.slice(0, NESTED_COUNT_MAX).map(messageOf).join('; ') : ''
  return [messageOf(thrown), nested].filter((text) => text !== '').join(': ') || code
}

function messageOf(thrown: unknown): string {
  if (typeof thrown === 'string') return thrown
  const { message } = Object(thrown)
  return typeof message === 'string' ? message : inspect(thrown)
}

function propertyOf(thrown: unknown, name: string): unknown {
  try {
    return Object(thrown)[name]
  } catch {
    return undefined
  }
}

/** Returns the result of `read`, or an empty string if it throws or returns anything but a string. */
function textOf(read: () => unknown): string {
  try {
    const text = read()
    return typeof text === 'string' ? text : ''
  } catch {
    return ''
  }
}
