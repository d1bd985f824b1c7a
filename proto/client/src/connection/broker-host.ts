/** The brokers' hosts, as `describeHosts` reports them. */
import { fromErrorDetail, type StratalogError, type stratalog } from '@stratalog/proto'

export interface BrokerHost {
  readonly brokerId: number
  /** Why the host could not be described, or null. If it is set, the other fields are unknown. */
  readonly error: StratalogError | null
  /** Clock skew relative to the responding broker; accurate to half the round-trip time. */
  readonly clockAheadMs: number
  readonly roundTripMs: number
  /** The number of open files. This field and the numbers that follow are 0 when unknown. */
  readonly openFiles: number
  readonly openFilesMax: number
  readonly threadPoolSize: number
  readonly nodeVersion: string
  readonly platform: string
  readonly cpuCount: number
  readonly processMemoryBytes: number
  readonly hostMemoryBytes: number
  readonly certificates: ReadonlyArray<{ readonly setting: string; readonly expiresAtMs: number }>
  /** The settings that are set explicitly. Secret values appear as `(hidden)`. */
  readonly settings: Readonly<Record<string, string>>
}

export interface HostsDescription {
  /** The responding broker, and its clock in ms since 1970. */
  readonly brokerId: number
  readonly nowMs: number
  readonly hosts: readonly BrokerHost[]
}

export function toHosts({ brokerId, nowMs, hosts }: stratalog.v1.DescribeHostsResponse): HostsDescription {
  return {
    brokerId,
    nowMs,
    hosts: hosts.map((host) => ({ ...host, error: host.error && fromErrorDetail(host.error) })),
  }
}
