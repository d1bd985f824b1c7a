/**
 * Reads and formats the controls of a queue's group: whether it is paused, its rate limit, and its bindings (the key
 * and header filters that select its jobs). Works on the protobuf messages, which preserve binary and wildcard header
 * values.
 */

import { sendRequest } from '@stratalog/client'
import type { Queue, RateLimit } from '@stratalog/consumer'
import { QueuesService, stratalog } from '@stratalog/proto'
import { shellQuote } from '@stratalog/proto/terminal-text'
import { formatDuration } from '../output/quantity.ts'

export type Controls = stratalog.v1.QueueControls
export type Binding = stratalog.v1.Binding

/** @param group undefined for the queue's default group. */
export async function readControls({ client, name }: Queue<Buffer>, group: string | undefined): Promise<Controls> {
  const { controls } = await sendRequest(client, QueuesService.describeQueue, { queue: name, group: group ?? name })
  return controls ?? stratalog.v1.QueueControls.create()
}

/** Converts controls for JSON output, with the same fields as in the HTTP API. */
export function controlsAsJson(controls: Controls): object {
  const bindings = controls.bindings.map((binding) => ({
    ...(binding.keyPattern ? { key: binding.keyPattern } : {}),
    ...(binding.headers.length > 0 ? { headers: Object.fromEntries(headersOf(binding)) } : {}),
  }))
  return { paused: controls.paused, rateLimit: rateLimitOf(controls), bindings }
}

export function controlsAsRows(controls: Controls): (readonly [string, string])[] {
  const { bindings } = controls
  return [
    ['paused', controls.paused ? 'yes' : 'no'],
    ['rate limit', rateLimitText(rateLimitOf(controls))],
    ...(bindings.length === 0 ? [['bindings', 'none (all jobs)'] as const] : []),
    ...bindings.map((binding) => ['binding', bindingText(binding)] as const),
  ]
}

export function rateLimitText(limit: RateLimit | null): string {
  return limit === null ? 'none' : `${limit.max} per ${formatDuration(limit.periodMs)}`
}

/** Formats a binding as the options of `queue bind`. Equal bindings give equal strings. */
export function bindingText(binding: Binding): string {
  const headers = headersOf(binding).map(([name, value]) => (value === null ? name : `${name}=${value}`))
  const words = [
    ...(binding.keyPattern ? [`--key ${shellQuote(binding.keyPattern)}`] : []),
    ...headers.sort().map((header) => `--header ${shellQuote(header)}`),
  ]
  return words.join(' ') || 'all jobs'
}

function rateLimitOf({ rateLimit }: Controls): RateLimit | null {
  return rateLimit?.max ? rateLimit : null
}

function headersOf({ headers }: Binding): [name: string, value: string | null][] {
  return headers.map(({ key, value }) => [key, value ? Buffer.from(value).toString() : null])
}
