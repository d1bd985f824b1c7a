/** The broker's memory limit, and the defaults of the memory budgets under that limit. */
import { integer, type Setting } from './setting.ts'

const MIB = 1024 * 1024
/** The limit from which the budgets have their full defaults. */
const AMPLE_LIMIT_BYTES = 2048 * MIB
/** The smallest limit under which a broker is tested. */
export const MEMORY_LIMIT_BYTES_MIN: number = 512 * MIB
/** Memory that no budget covers: Node, the broker's code, and the heap of a small cluster. */
const UNBUDGETED_BYTES = 256 * MIB
/** Smaller budgets would save little, and hold only one or two batches. */
const BUDGET_BYTES_MIN = 4 * MIB

export const MEMORY_LIMIT = 'memory.limit.bytes'
/** The source that is shown for a lowered default. */
export const MEMORY_LIMIT_SOURCE = 'memory limit'

/** The budgets whose defaults follow the limit. Limits on the size of one request stay, because clients rely on them. */
const BUDGET_SETTINGS: ReadonlySet<string> = new Set([
  'index.cache.bytes',
  'key.index.cache.bytes',
  'limits.fetch.outstanding.bytes',
  'limits.produce.connection.in.flight.bytes',
  'limits.produce.in.flight.bytes',
  'log.cleaner.dedupe.buffer.size',
  'tail.cache.bytes',
])

/** It takes effect while the configuration is loaded, so it is not among the settings that a running broker reads. */
export const MEMORY_LIMIT_SETTING: Setting<number> = integer({
  default: 0,
  min: MEMORY_LIMIT_BYTES_MIN,
  orZero: true,
}).describe(
  'Memory available to this broker, or to all of broker.processes; 0 uses the limit of its container or systemd unit, if there is one. Below 2 GiB, the defaults of the [memory budgets](sizing.md#memory) shrink. Budgets that are set explicitly do not. Set it if brokers share a container, or for an embedded broker, which detects no limit.',
)

/**
 * Returns the factor, 0 to 1, by which budgets shrink under a memory limit.
 * @param limitBytes null for no limit.
 */
export function budgetScaleOf(limitBytes: number | null): number {
  if (limitBytes === null || limitBytes >= AMPLE_LIMIT_BYTES) return 1
  return Math.max(0, limitBytes - UNBUDGETED_BYTES) / (AMPLE_LIMIT_BYTES - UNBUDGETED_BYTES)
}

/** The parts of the memory limit for state that grows with the load. */
const SHARES = {
  persistBacklog: 1 / 8,
  producers: 1 / 12,
  openJobs: 1 / 8,
  retryingJobs: 1 / 4,
  largeRequests: 1 / 8,
  response: 1 / 4,
  // A codec needs twice the batch's size, and two readers may decompress at once.
  decompressedBatch: 1 / 8,
}

/** Returns a part of the memory limit in bytes. Without a limit, it is that part of 4 GiB. */
export function memoryShare(
  name:
    | 'persistBacklog'
    | 'producers'
    | 'openJobs'
    | 'retryingJobs'
    | 'largeRequests'
    | 'response'
    | 'decompressedBatch',
  limitBytes: number = 2 * AMPLE_LIMIT_BYTES,
): number {
  return limitBytes * SHARES[name]
}

/** Returns a budget's size under a memory limit, in whole MiB. */
function scaledBudget(ampleBytes: number, limitBytes: number | null): number {
  return Math.max(BUDGET_BYTES_MIN, Math.floor((ampleBytes * budgetScaleOf(limitBytes)) / MIB) * MIB)
}

/** Returns the defaults that a memory limit lowers, by setting name. */
export function loweredDefaults(
  table: ReadonlyMap<string, Setting<unknown>>,
  limitBytes: number | null,
): Map<string, number> {
  if (budgetScaleOf(limitBytes) === 1) return new Map()
  return new Map(
    Array.from(BUDGET_SETTINGS, (name) => [name, scaledBudget(Number(table.get(name)!.default), limitBytes)]),
  )
}
