/** Converts the controls of a queue's worker group (pause, rate limit, bindings) between API and protocol forms. */
import { isUtf8 } from 'node:buffer'
import { checkedInteger, type NumberRange } from '@stratalog/client'
import { checkOptions, type OptionNames, type stratalog } from '@stratalog/proto'
import { headerMessages, headersOf } from './job-messages.ts'
import { checkedHeaders, checkedName, invalidValue, UINT32_MAX } from './option-checks.ts'

/** At most `max` deliveries in any `periodMs`, to all workers of the group together. */
export interface RateLimit {
  readonly max: number
  readonly periodMs: number
}

/** A filter for a group's jobs. A job matches if its key and all listed headers match. */
export interface Binding {
  /**
   * A key pattern of words separated by dots, such as `orders.eu.*`. `*` matches one word, and `#` any number of words.
   * By default all jobs match, including those without a key.
   */
  readonly key?: string
  /** The headers that a job must have, with their values. A value of null matches any value of that header. */
  readonly headers?: Readonly<Record<string, string | Uint8Array | null>>
}

export interface QueueControls {
  readonly paused: boolean
  readonly rateLimit: RateLimit | null
  /** The group receives only jobs that match at least one binding. Empty = all jobs. */
  readonly bindings: readonly Binding[]
}

/** A change of the controls, in protocol form. Controls that are absent here keep their values. */
export type ControlChange = Pick<stratalog.v1.AlterQueueRequest.$Properties, 'paused' | 'rateLimit' | 'bindings'>

const RATE_LIMIT_OPTIONS: OptionNames<RateLimit> = { max: true, periodMs: true }
const BINDING_OPTIONS: OptionNames<Binding> = { key: true, headers: true }
const POSITIVE_UINT32: NumberRange = { default: 0, min: 1, max: UINT32_MAX }

/** Errors: INVALID_CONFIG. */
export function controlChangeOf({ rateLimit, bindings }: Partial<Omit<QueueControls, 'paused'>>): ControlChange {
  return {
    ...(rateLimit !== undefined && rateLimitChange(rateLimit)),
    ...(bindings !== undefined && bindingsChange(bindings)),
  }
}

/** Errors: INVALID_CONFIG. */
export function rateLimitChange(limit: RateLimit | null): ControlChange {
  if (limit === null) return { rateLimit: { max: 0, periodMs: 0 } }
  if (limit?.max === undefined || limit.periodMs === undefined) {
    throw invalidValue('rateLimit', limit, '{ max, periodMs } or null')
  }
  checkOptions('rateLimit', limit, RATE_LIMIT_OPTIONS)
  const max = checkedInteger('rateLimit.max', limit.max, POSITIVE_UINT32)
  return { rateLimit: { max, periodMs: checkedInteger('rateLimit.periodMs', limit.periodMs, POSITIVE_UINT32) } }
}

/** Errors: INVALID_CONFIG. */
export function bindingsChange(bindings: readonly Binding[]): ControlChange {
  if (!Array.isArray(bindings)) throw invalidValue('bindings', bindings, 'a list of { key, headers }')
  return { bindings: { bindings: Array.from(bindings, bindingMessage) } }
}

function bindingMessage(binding: Binding, index: number): stratalog.v1.Binding.$Properties {
  const name = `bindings[${index}]`
  checkOptions(name, binding, BINDING_OPTIONS)
  const { key, headers = {} } = binding
  return {
    keyPattern: key === undefined ? '' : checkedName(`${name}.key`, key),
    // Omitting an undefined header would widen the binding.
    headers: headerMessages(checkedHeaders(`${name}.headers`, headers, false)),
  }
}

export function controlsOf(message: stratalog.v1.QueueControls | null | undefined): QueueControls {
  const { paused, rateLimit, bindings } = message ?? { paused: false, rateLimit: null, bindings: [] }
  return { paused, rateLimit: rateLimit?.max ? rateLimit : null, bindings: bindings.map(bindingOf) }
}

function bindingOf({ keyPattern, headers }: stratalog.v1.Binding): Binding {
  const entries = headersOf(headers).map(({ key, value }) => [key, value && textOrBytes(value)])
  return {
    ...(keyPattern ? { key: keyPattern } : {}),
    ...(entries.length > 0 && { headers: Object.fromEntries(entries) }),
  }
}

function textOrBytes(bytes: Buffer): string | Buffer {
  return isUtf8(bytes) ? bytes.toString() : bytes
}
