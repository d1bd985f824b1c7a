/**
 * Reads CPU time from /proc/stat: the share taken by other guests of the machine (steal), and the share spent waiting
 * for disks (iowait). Both indicate how reliable a measurement is.
 */
import { readFileSync } from 'node:fs'

/** CPU times in ticks since boot, summed over all CPUs. */
export interface CpuTimes {
  readonly total: number
  readonly steal: number
  readonly ioWait: number
}

/** Fractions of the total CPU time, from 0 to 1. */
export interface MachineNoise {
  readonly stealShare: number
  readonly ioWaitShare: number
}

const IO_WAIT_FIELD = 4
const STEAL_FIELD = 7
/** The number of fields to sum. Later fields hold guest time, which the user time already includes. */
const FIELD_COUNT = 8

/** Null where the system has no /proc/stat. */
export function readCpuTimes(): CpuTimes | null {
  try {
    return parseCpuTimes(readFileSync('/proc/stat', 'utf8'))
  } catch {
    return null
  }
}

/** Parses the first line of /proc/stat, which holds the totals of all CPUs. */
export function parseCpuTimes(stat: string): CpuTimes {
  const fields = stat.slice(0, stat.indexOf('\n')).split(/\s+/).slice(1).map(Number).slice(0, FIELD_COUNT)
  const total = fields.reduce((sum, each) => sum + each, 0)
  return { total, steal: fields[STEAL_FIELD] ?? 0, ioWait: fields[IO_WAIT_FIELD] ?? 0 }
}

/** Returns the steal and iowait fractions between two readings. Null if a reading is missing or no tick has passed. */
export function noiseBetween(before: CpuTimes | null, after: CpuTimes | null): MachineNoise | null {
  if (before === null || after === null || after.total === before.total) return null
  const ticks = after.total - before.total
  return { stealShare: (after.steal - before.steal) / ticks, ioWaitShare: (after.ioWait - before.ioWait) / ticks }
}
