/**
 * Settings of V8 with which a broker starts in little memory. They come before the broker's modules, so none of those is imported here.
 *
 * Loading modules creates more lasting objects than any load. V8 would answer with a young generation of up to 32 MB and keep it, so it
 * may grow only when the broker serves. Code is not compiled before that either, as most of it never runs again, unless there is data to
 * recover, which would take a third longer. The optimizing compiler, 6 MB of Node's binary, waits for a load (idle-memory.ts).
 *
 * A function that V8 looks at while a compiler is off is next looked at after the calls that the compiler after that wants: 3,000 instead of
 * 400. A broker with large batches would run in the interpreter for minutes, so at the start both want 400.
 */
import { setV8Flags, type V8Flags } from '@stratalog/proto/v8-flags'

/** The factor by which the young generation grows when much of it survives; V8's default is 2. */
const STARTING_FLAGS: V8Flags = {
  'semi-space-growth-factor': 1,
  turbofan: false,
  sparkplug: false,
  maglev: false,
  'invocation-count-for-turbofan': 400,
}
const SERVING_FLAGS: V8Flags = {
  'semi-space-growth-factor': 2,
  sparkplug: true,
  maglev: true,
  'invocation-count-for-turbofan': 3000,
}

/** Call this before the broker's modules are loaded. */
export function startSmall(): void {
  // The native package of CRC-32C brings mimalloc, which would take a huge page of 2 MB for the little that it needs.
  process.env['MIMALLOC_ALLOW_THP'] ??= '0'
  setV8Flags(STARTING_FLAGS)
}

/** Call this when the broker serves, or before it recovers data. */
export function endSmallStart(): void {
  setV8Flags(SERVING_FLAGS)
}

/** Code that it has compiled stays in use when it is switched off. */
export function useOptimizingCompiler(isUsed: boolean): void {
  setV8Flags({ turbofan: isUsed })
}
