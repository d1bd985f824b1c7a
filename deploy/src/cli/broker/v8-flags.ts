/**
 * V8 settings that reduce a broker's memory use at startup. They are applied before the broker's modules load, so this
 * file imports none of them.
 *
 * Loading modules creates more long-lived objects than any workload does. V8 would respond by growing the young
 * generation to as much as 32 MB and keeping that size, so growth is allowed only once the broker is ready.
 *
 * JIT compilation is also off until then, because most startup code never runs again. A broker that has data to recover
 * enables JIT compilation early, since recovery would otherwise take a third longer. The optimizing compiler stays off
 * until the broker is under load (see idle-memory.ts), because using it pages in 6 MB of Node's binary.
 *
 * V8 first considers a function for compilation after 400 calls. If the compiler is off then, V8 tries again only at
 * the next tier's threshold of 3,000 calls. A broker with large batches makes few calls, and would run in the
 * interpreter for minutes. Both thresholds are therefore 400 during startup.
 */
import { getHeapSpaceStatistics } from 'node:v8'
import { setV8Flags, type V8Flags } from '@stratalog/proto/v8-flags'

/** The flags during startup. A growth factor of 1 keeps the young generation from growing; V8's default is 2. */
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
/** Under a memory limit, the young generation stops growing at about this share of it. V8 would give it 128 MiB. */
const YOUNG_GENERATION_SHARE = 1 / 32

let growthLimiter: PerformanceObserver | undefined

/** Call this before the broker's modules are loaded. */
export function applyStartupFlags(): void {
  // The native CRC-32C package includes mimalloc, which would allocate a 2 MB huge page for very little data.
  process.env['MIMALLOC_ALLOW_THP'] ??= '0'
  setV8Flags(STARTING_FLAGS)
}

/**
 * Call this when the broker is ready, or before it recovers data.
 * @param lowLimitBytes the broker's memory limit, if it is too low for V8's default young generation.
 */
export function applyServingFlags(lowLimitBytes: number | null = null): void {
  setV8Flags(SERVING_FLAGS)
  if (lowLimitBytes === null) return
  // V8 fixes the young generation's maximum at startup, but reads its growth factor each time.
  let mayGrow = true
  const limitGrowth = (): void => {
    const space = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')!
    // The capacity of both semi-spaces. `space_size` counts only committed pages, which can be half of that.
    const sizeBytes = 2 * (space.space_used_size + space.space_available_size)
    const hasRoom = 1.5 * sizeBytes < YOUNG_GENERATION_SHARE * lowLimitBytes
    if (hasRoom !== mayGrow) setV8Flags({ 'semi-space-growth-factor': hasRoom ? 2 : 1 })
    mayGrow = hasRoom
  }
  limitGrowth()
  growthLimiter?.disconnect()
  growthLimiter = new PerformanceObserver(limitGrowth)
  growthLimiter.observe({ type: 'gc' })
}

/** Enables or disables V8's optimizing compiler. Code that is already optimized stays in use. */
export function setOptimizingCompilerEnabled(isEnabled: boolean): void {
  setV8Flags({ turbofan: isEnabled })
}
