/** The brokers' hosts, as `describeHosts` reports them. */
import { fromErrorDetail, type StratalogError, type stratalog } from '@stratalog/proto'

export interface BrokerHost {
  readonly brokerId: number
  /**
   * Why the host could not be described, or null. If it is set, the other fields are unknown. For a broker of release
   * 0.1.0 the error is INVALID_REQUEST.
   */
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
  return { brokerId, nowMs, hosts: hosts.map(toHost) }
}

function toHost(host: stratalog.v1.BrokerHost.$Properties): BrokerHost {
  return {
    brokerId: host.brokerId ?? 0,
    error: host.error ? fromErrorDetail(host.error) : null,
    clockAheadMs: host.clockAheadMs ?? 0,
    roundTripMs: host.roundTripMs ?? 0,
    openFiles: host.openFiles ?? 0,
    openFilesMax: host.openFilesMax ?? 0,
    threadPoolSize: host.threadPoolSize ?? 0,
    nodeVersion: host.nodeVersion ?? '',
    platform: host.platform ?? '',
    cpuCount: host.cpuCount ?? 0,
    processMemoryBytes: host.processMemoryBytes ?? 0,
    hostMemoryBytes: host.hostMemoryBytes ?? 0,
    certificates: (host.certificates ?? []).map(({ setting, expiresAtMs }) => {
      return { setting: setting ?? '', expiresAtMs: expiresAtMs ?? 0 }
    }),
    settings: { ...host.settings },
  }
}
