/** Measures elapsed and CPU time since the last call of `start`, so that connecting and warming up do not count. */
import { readProcessStats } from '../host-usage/process-stats.ts'

export interface Measurement {
  readonly seconds: number
  /** User and system time of this process with all its threads. */
  readonly cpuSeconds: number
  readonly serverCpuSeconds: Readonly<Record<string, number>>
}

const MICROSECONDS_PER_SECOND = 1e6

export class Meter {
  readonly #serverPids: Readonly<Record<string, number>>
  #startedAtMs = 0
  #cpuAtStart = process.cpuUsage()
  #serverCpuAtStart: Readonly<Record<string, number>> = {}

  /** @param serverPids other processes whose CPU time is measured too, by name */
  constructor(serverPids: Readonly<Record<string, number>> = {}) {
    this.#serverPids = serverPids
    this.start()
  }

  start(): void {
    this.#startedAtMs = performance.now()
    this.#cpuAtStart = process.cpuUsage()
    this.#serverCpuAtStart = this.#readServerCpuSeconds()
  }

  read(): Measurement {
    const { user, system } = process.cpuUsage(this.#cpuAtStart)
    const serverCpuNow = this.#readServerCpuSeconds()
    const sinceStart = Object.entries(serverCpuNow).map(([name, seconds]) => [
      name,
      seconds - this.#serverCpuAtStart[name]!,
    ])
    return {
      seconds: (performance.now() - this.#startedAtMs) / 1000,
      cpuSeconds: (user + system) / MICROSECONDS_PER_SECOND,
      serverCpuSeconds: Object.fromEntries(sinceStart),
    }
  }

  #readServerCpuSeconds(): Record<string, number> {
    const read = ([name, pid]: [string, number]) => [name, readProcessStats(pid).cpuSeconds]
    return Object.fromEntries(Object.entries(this.#serverPids).map(read))
  }
}
