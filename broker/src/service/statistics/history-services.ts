/** Assembles the services that record and serve the cluster's history: per-minute statistics and recent changes. */
import type { ServiceContext } from '../service-context.ts'
import { ChangeLog } from './change-log.ts'
import { ClusterEvents } from './cluster-events.ts'
import { History } from './history.ts'
import { HistoryApi } from './history-api.ts'
import { HistoryRecorder, type HistoryRecorderOptions } from './history-recorder.ts'
import type { LocalStatistics } from './local-statistics.ts'

export interface HistoryServicesOptions extends ServiceContext, Pick<HistoryRecorderOptions, 'groups'> {
  readonly statistics: LocalStatistics
}

export class HistoryServices {
  /** Serves the per-minute statistics. */
  readonly minuteHistory: HistoryApi
  readonly changes: ChangeLog
  readonly #recorder: HistoryRecorder
  readonly #events: ClusterEvents

  constructor(options: HistoryServicesOptions) {
    const { rates } = options.statistics
    // Takes a new snapshot of the counters, from which the next minute's rates are computed.
    const renewRates = (nowMs: number): void => rates.takeSnapshot('minute', options.statistics.counts(), nowMs)
    this.#recorder = new HistoryRecorder({ ...options, rates, resetRateBaseline: renewRates })
    this.#events = new ClusterEvents(options)
    this.minuteHistory = new HistoryApi({ ...options, history: new History({ ...options, recorder: this.#recorder }) })
    this.changes = new ChangeLog({ ...options, events: this.#events })
  }

  begin(): void {
    this.#recorder.begin()
    this.#events.begin()
  }

  close(): void {
    this.#recorder.close()
    this.#events.close()
  }
}
