/**
 * V8 settings that reduce a broker's memory use at startup. They are applied before the broker's modules load, so this
 * file imports none of them.
 *
 * Loading modules creates more long-lived objects than any workload. V8 would grow the young generation to as much as
 * 32 MB and keep it, so growth is allowed only once the broker is ready. Compilation is also off until then, because
 * most startup code never runs again. The exception is data recovery, which would take a third longer. The optimizing
 * compiler, 6 MB of Node's binary, stays off until there is load (idle-memory.ts).
 *
 * If V8 considers a function while a compiler is off, it reconsiders it only at the next tier's threshold: 3,000 calls
 * instead of 400. A broker with large batches would run in the interpreter for minutes, so both thresholds are 400
 * during startup.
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
  // The native CRC-32C package includes mimalloc, which would allocate a 2 MB huge page for very little data.
  process.env['MIMALLOC_ALLOW_THP'] ??= '0'
  setV8Flags(STARTING_FLAGS)
}

/** Call this when the broker is ready, or before it recovers data. */
export function endSmallStart(): void {
  setV8Flags(SERVING_FLAGS)
}

/** Code that is already optimized stays in use when the compiler is disabled. */
export function useOptimizingCompiler(isUsed: boolean): void {
  setV8Flags({ turbofan: isUsed })
}
