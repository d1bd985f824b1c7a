/** Converts the value that a handler has thrown into the error that a dead letter records. */
import { inspect } from 'node:util'
import { isStratalogError } from '@stratalog/proto'
import type { JobError } from './job-messages.ts'

const LENGTH_MAX = { name: 255, message: 4096, stack: 8192 }
const NESTED_COUNT_MAX = 10

/**
 * Converts any thrown value, including errors from other realms and objects whose getters throw. The resulting message
 * is never empty.
 */
export function jobErrorOf(thrown: unknown): JobError {
  const name = readTextSafely(() => (isStratalogError(thrown) ? thrown.code : Object(thrown).name)) || typeof thrown
  const message = readTextSafely(() => messageOf(thrown)) || readTextSafely(() => nestedMessages(thrown)) || name
  return {
    name: name.slice(0, LENGTH_MAX.name),
    message: message.slice(0, LENGTH_MAX.message),
    stack: readTextSafely(() => Object(thrown).stack).slice(0, LENGTH_MAX.stack),
  }
}

function messageOf(thrown: unknown): string {
  if (typeof thrown === 'string') return thrown
  const { message } = Object(thrown)
  return typeof message === 'string' ? message : inspect(thrown)
}

/**
 * Joins the messages of nested errors. For example, if a host name has several addresses, Node reports a failed
 * connection as an AggregateError without a message of its own.
 */
function nestedMessages(thrown: unknown): string {
  const { errors, cause, code } = Object(thrown)
  const nested: unknown[] = Array.isArray(errors) ? errors.slice(0, NESTED_COUNT_MAX) : [cause ?? code ?? '']
  return nested.map(messageOf).join('; ')
}

/** Returns the result of `read`, or an empty string if it throws or returns anything but a string. */
function readTextSafely(read: () => unknown): string {
  try {
    const text = read()
    return typeof text === 'string' ? text : ''
  } catch {
    return ''
  }
}
