/** What the first process of a host asks about all of them. */
import type { MetricsFormat, MetricsText } from './exposition.ts'

export interface HostProbes {
  /** The metrics of all processes that respond, with the label `broker`. */
  readMetrics(format: MetricsFormat): Promise<MetricsText>
  /** Returns why a process is not ready; null if all are. */
  notReadyReason(): Promise<string | null>
}
