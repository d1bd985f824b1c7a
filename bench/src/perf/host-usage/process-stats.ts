/** CPU time, memory and state of a process, from /proc (Linux only). */
import { existsSync, readdirSync, readFileSync } from 'node:fs'

/** All fields are NaN if /proc does not exist or the process has exited. */
export interface ProcessStats {
  /** User and system time since the process began. */
  readonly cpuSeconds: number
  readonly rssBytes: number
  readonly peakRssBytes: number
}

const CLOCK_TICKS_PER_SECOND = 100
// Indexes of fields in /proc/PID/stat, counted from the first field after the command name.
const STATE_FIELD = 0
const PARENT_FIELD = 1
const UTIME_FIELD = 11
const STIME_FIELD = 12
/** In /proc/PID/schedstat. */
const CPU_WAIT_FIELD = 1
const NANOSECONDS_PER_SECOND = 1e9

export function readProcessStats(pid: number): ProcessStats {
  try {
    return parseProcessStats(readFileSync(`/proc/${pid}/stat`, 'utf8'), readFileSync(`/proc/${pid}/status`, 'utf8'))
  } catch {
    return { cpuSeconds: Number.NaN, rssBytes: Number.NaN, peakRssBytes: Number.NaN }
  }
}

/** The resident memory without mapped files, whose pages the kernel can reclaim. */
export function readAnonymousRssBytes(pid: number): number {
  return bytesOf(readFileSync(`/proc/${pid}/status`, 'utf8'), 'RssAnon')
}

/** The calls that read or write a file or a socket. The kernel counts no others. */
export function readSystemCallCount(pid: number): number {
  const counts = readFileSync(`/proc/${pid}/io`, 'utf8').matchAll(/^sysc[rw]: (\d+)$/gm)
  return counts.reduce((sum, [, count]) => sum + Number(count), 0)
}

/** How long the main thread has been runnable without a CPU; 0 if the kernel does not record that. */
export function readCpuWaitSeconds(pid: number): number {
  const path = `/proc/${pid}/schedstat`
  return existsSync(path) ? Number(readFileSync(path, 'utf8').split(' ')[CPU_WAIT_FIELD]) / NANOSECONDS_PER_SECOND : 0
}

/** The CPU time of a JVM's compiler threads; 0 for other processes. */
export function readJitCompilerSeconds(pid: number): number {
  const stats = readdirSync(`/proc/${pid}/task`).map((id) => {
    try {
      return readFileSync(`/proc/${pid}/task/${id}/stat`, 'utf8')
    } catch {
      return ''
    }
  })
  const compilers = stats.filter((stat) => stat.includes(' CompilerThre'))
  return compilers.reduce((sum, stat) => sum + parseProcessStats(stat, '').cpuSeconds, 0)
}

/** Returns whether a signal has stopped the process, or null if /proc does not exist or the process has exited. */
export function isProcessStopped(pid: number): boolean | null {
  try {
    return fieldsOf(readFileSync(`/proc/${pid}/stat`, 'utf8'))[STATE_FIELD] === 'T'
  } catch {
    return null
  }
}

export function childPidsOf(parentPid: number): number[] {
  const isChild = (pid: number): boolean => {
    try {
      return Number(fieldsOf(readFileSync(`/proc/${pid}/stat`, 'utf8'))[PARENT_FIELD]) === parentPid
    } catch {
      return false
    }
  }
  return readdirSync('/proc').map(Number).filter(Number.isInteger).filter(isChild)
}

export function parseProcessStats(stat: string, status: string): ProcessStats {
  const fields = fieldsOf(stat)
  return {
    cpuSeconds: (Number(fields[UTIME_FIELD]) + Number(fields[STIME_FIELD])) / CLOCK_TICKS_PER_SECOND,
    rssBytes: bytesOf(status, 'VmRSS'),
    peakRssBytes: bytesOf(status, 'VmHWM'),
  }
}

/**
 * Returns the fields after the command name. The name is in parentheses and may itself contain spaces and parentheses.
 */
function fieldsOf(stat: string): readonly string[] {
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ')
}

function bytesOf(status: string, name: string): number {
  const line = new RegExp(`^${name}:\\s+(\\d+) kB$`, 'm').exec(status)
  return line === null ? Number.NaN : Number(line[1]) * 1024
}
