/** The broker settings that concern metrics. */
export interface MetricsSettings {
  /** Whether metrics can be read without authentication or authorization. */
  readonly allowsAnonymousAccess: boolean
  /** Maximum number of topics that get their own time series. */
  readonly topicsMax: number
  /** Maximum number of group-topic pairs that get their own time series. */
  readonly groupsMax: number
  readonly rack: string
  /** Free disk space below which the broker rejects writes; null = a fraction of the disk size. */
  readonly diskReserveBytes: number | null
}
