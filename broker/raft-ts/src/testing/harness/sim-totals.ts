/** Aggregates a simulator's statistics over many seeds. */

/** The report of a simulator for one seed. */
export interface SeedReport {
  readonly seed: number
  /** Hash of all events: the same for every run of the seed. */
  readonly hash: string
  readonly events: number
  readonly messages: number
  readonly simulatedMs: number
  /** The number of acknowledged records or proposals. */
  readonly acknowledged: number
  /** Records read, or read requests served. */
  readonly read: number
  readonly elections: number
  /** How often each kind of fault occurred. */
  readonly faults: ReadonlyMap<string, number>
  /** How long the cluster took to recover after all faults had ended; null if it could not recover. */
  readonly recoveryMs: number | null
  readonly violation: Error | null
}

export class SimTotals {
  seeds = 0
  events = 0
  messages = 0
  simulatedMs = 0
  acknowledged = 0
  read = 0
  elections = 0
  violations = 0
  recoveries = 0
  recoveryMaxMs = 0
  readonly faults: Map<string, number> = new Map()

  add(report: SeedReport): void {
    this.seeds++
    for (const name of ['events', 'messages', 'simulatedMs', 'acknowledged', 'read', 'elections'] as const) {
      this[name] += report[name]
    }
    if (report.violation !== null) this.violations++
    if (report.recoveryMs !== null) {
      this.recoveries++
      this.recoveryMaxMs = Math.max(this.recoveryMaxMs, report.recoveryMs)
    }
    for (const [kind, count] of report.faults) this.faults.set(kind, (this.faults.get(kind) ?? 0) + count)
  }

  /**
   * Formats the totals as a summary of several lines.
   * @param seconds CPU time that the seeds took
   */
  describe(seconds: number): string {
    const faults = [...this.faults].sort(([a], [b]) => a.localeCompare(b))
    const faultCount = faults.reduce((sum, [, count]) => sum + count, 0)
    const perHour = Math.round((this.seeds / seconds) * 3600)
    return [
      `${this.seeds} seeds, ${this.violations} violations`,
      `${this.events} events, ${this.messages} messages, ${(this.simulatedMs / 3_600_000).toFixed(2)} simulated hours`,
      `${this.acknowledged} acknowledged, ${this.read} read, ${this.elections} leaders elected`,
      `${faultCount} faults (${(faultCount / this.seeds).toFixed(1)} per seed): ${faults.map((f) => f.join(' ')).join(', ')}`,
      `${this.recoveries} clusters healed, the slowest in ${(this.recoveryMaxMs / 1000).toFixed(1)} s`,
      `${seconds.toFixed(1)} s of CPU time: ${perHour} seeds per hour, ${Math.round(this.events / seconds)} events ` +
        `and ${(this.simulatedMs / 1000 / seconds).toFixed(0)} simulated seconds per second`,
    ].join('\n')
  }
}
