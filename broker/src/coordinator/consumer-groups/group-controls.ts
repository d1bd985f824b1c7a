/**
 * Validates and compares a group's queue controls: pause, rate limit, and bindings (filters that select jobs by key
 * pattern and headers). A validation error names the invalid field and its limit.
 */

import { StratalogError } from '@stratalog/proto'
import { type Binding, PATTERN_WORDS_MAX } from '../queues/bindings.ts'
import type { GroupControls } from '../queues/queue-types.ts'
import { FORMER_BINDINGS_MAX } from '../queues/routes.ts'

/** A change to a group's controls. Omitted fields keep their values. */
export type ControlsChange = Partial<GroupControls>

const RATE_MAX = 1_000_000_000
const PERIOD_MS_MAX = 24 * 3_600_000
const BINDINGS_MAX = 100
const PATTERN_BYTES_MAX = 255
const HEADERS_MAX = 16
/** Limit on the total size of all bindings. */
const ALL_BINDINGS_BYTES_MAX = 64 * 1024

/** Null if the change is within the limits, else INVALID_REQUEST. */
export function checkControls({
  rateLimit,
  bindings = [],
  formerBindings = [],
}: ControlsChange): StratalogError | null {
  const errors = [
    checkRange('former_bindings', 'the number of former bindings', formerBindings.length, 0, FORMER_BINDINGS_MAX),
    ...formerBindings.map((former) => checkControls({ bindings: former.bindings })),
    rateLimit && checkRange('rate_limit', 'rate_limit.max', rateLimit.max, 1, RATE_MAX),
    rateLimit && checkRange('rate_limit', 'rate_limit.period_ms', rateLimit.periodMs, 1, PERIOD_MS_MAX),
    checkRange('bindings', 'the number of bindings', bindings.length, 0, BINDINGS_MAX),
    ...bindings.slice(0, BINDINGS_MAX).map(checkBinding),
    checkRange('bindings', 'the size of all bindings in bytes', bindingBytes(bindings), 0, ALL_BINDINGS_BYTES_MAX),
  ]
  return errors.find(Boolean) ?? null
}

/** Whether the controls differ from the defaults. */
export function hasCustomControls({ isPaused, rateLimit, bindings, formerBindings = [] }: GroupControls): boolean {
  return isPaused || rateLimit !== null || bindings.length > 0 || formerBindings.length > 0
}

export function sameControls(left: GroupControls, right: GroupControls): boolean {
  const isSameRate =
    left.rateLimit?.max === right.rateLimit?.max && left.rateLimit?.periodMs === right.rateLimit?.periodMs
  return (
    left.isPaused === right.isPaused &&
    isSameRate &&
    serializeBindings(left.bindings) === serializeBindings(right.bindings)
  )
}

/** The size of all current and former bindings. */
export function controlsBytes({ bindings, formerBindings = [] }: GroupControls): number {
  const offsetBytes = 2 * Float64Array.BYTES_PER_ELEMENT
  return formerBindings.reduce(
    (bytes, former) => bytes + bindingBytes(former.bindings) + former.endOffsets.length * offsetBytes,
    bindingBytes(bindings),
  )
}

function bindingBytes(bindings: readonly Binding[]): number {
  let bytes = 0
  for (const { keyPattern, headers } of bindings) {
    bytes += Buffer.byteLength(keyPattern)
    for (const { key, value } of headers) bytes += Buffer.byteLength(key) + (value?.length ?? 0)
  }
  return bytes
}

function serializeBindings(bindings: readonly Binding[]): string {
  return JSON.stringify(
    bindings.map(({ keyPattern, headers }) => [
      keyPattern,
      headers.map(({ key, value }) => [key, value?.toString('hex')]),
    ]),
  )
}

function checkBinding({ keyPattern, headers }: Binding, index: number): StratalogError | null {
  const check = (what: string, value: number, min: number, max: number): StratalogError | null =>
    checkRange('bindings', `${what} of bindings[${index}]`, value, min, max)
  return (
    check('the size in bytes of the key pattern', Buffer.byteLength(keyPattern), 0, PATTERN_BYTES_MAX) ??
    check('the number of words in the key pattern', keyPattern.split('.').length, 1, PATTERN_WORDS_MAX) ??
    check('the number of headers', headers.length, 0, HEADERS_MAX)
  )
}

function checkRange(field: string, what: string, value: number, min: number, max: number): StratalogError | null {
  if (Number.isInteger(value) && value >= min && value <= max) return null
  const text = `${what} is ${value}; it must be ${min} to ${max}`
  return new StratalogError('INVALID_REQUEST', text, { metadata: { field, limit: String(max) } })
}
