/**
 * Sets V8's tuning flags. They are not a stable interface, and V8 prints an error for a flag that it does not know.
 *
 * This module imports no other Stratalog module, because a broker sets flags before it loads its code.
 */
import { setFlagsFromString } from 'node:v8'

/** The V8 of Node 26, whose `node --v8-options` has the flags below. Other versions get no flags. */
const CHECKED_VERSION = '14.6.'

export const V8_FLAGS = [
  'allocation-site-pretenuring',
  'external-memory-accounted-in-global-limit',
  'flush-bytecode',
  'heap-growing-percent',
  'invocation-count-for-turbofan',
  'maglev',
  'parallel-scavenge',
  'semi-space-growth-factor',
  'sparkplug',
  'turbofan',
] as const

export type V8Flags = { readonly [Name in (typeof V8_FLAGS)[number]]?: number | boolean }

export function setV8Flags(flags: V8Flags): void {
  for (const argument of v8Arguments(flags, process.versions.v8)) setFlagsFromString(argument)
}

/** @param v8Version such as `14.6.202.34-node.59`. */
export function v8Arguments(flags: V8Flags, v8Version: string): string[] {
  if (!v8Version.startsWith(CHECKED_VERSION)) return []
  return Object.entries(flags).map(([name, value]) =>
    typeof value === 'number' ? `--${name}=${value}` : `--${value ? '' : 'no-'}${name}`,
  )
}
