/** The columns of the CLI's table of brokers. */
import { type BrokerDescription, formatAddress } from '@stratalog/client'
import { pluralize } from '@stratalog/proto'
import { formatBytes } from '../output/quantity.ts'
import { type Column, leftColumn, rightColumn } from '../output/table.ts'

const UNKNOWN = '-'

/** Makes a column show `-` for an unreachable broker, whose pid is reported as 0. */
function ifUp(column: Column<BrokerDescription>): Column<BrokerDescription> {
  return { ...column, cell: (broker) => (broker.pid === 0 ? UNKNOWN : column.cell(broker)) }
}

/** The free and the total space of a broker's disk, if it has reported them. */
export const FREE_COLUMN = rightColumn<{ diskFreeBytes: number; diskBytes: number }>(
  'FREE',
  ({ diskFreeBytes, diskBytes }) =>
    diskBytes === 0 ? UNKNOWN : `${formatBytes(diskFreeBytes)} of ${formatBytes(diskBytes)}`,
)

const BROKER_COLUMNS: readonly Column<BrokerDescription>[] = [
  rightColumn('BROKER', ({ brokerId }) => brokerId),
  leftColumn('ADDRESS', ({ address }) => (address === null ? 'unknown' : formatAddress(address))),
  leftColumn('RACK', ({ rack }) => rack || UNKNOWN),
  ifUp(rightColumn('PID', ({ pid }) => pid)),
  leftColumn('STATE', stateOf),
  ifUp(rightColumn('LEADS', ({ leaderCount }) => leaderCount)),
  ifUp(rightColumn('REPLICAS', ({ replicaCount }) => replicaCount)),
  ifUp(rightColumn('SIZE', ({ logBytes }) => formatBytes(logBytes))),
  FREE_COLUMN,
  ifUp(leftColumn('VERSION', ({ version }) => version)),
  rightColumn('MAX LEVEL', ({ featureLevelMax }) => featureLevelMax || UNKNOWN),
  ifUp(leftColumn('STARTED', ({ startedAtMs }) => new Date(startedAtMs).toISOString())),
]

const SITE_COLUMN: Column<BrokerDescription> = leftColumn('SITE', ({ site = UNKNOWN, standby }) =>
  standby ? `${site} (standby)` : site,
)

export function brokerColumns(brokers: readonly BrokerDescription[]): readonly Column<BrokerDescription>[] {
  return brokers.some(({ site }) => site !== undefined) ? BROKER_COLUMNS.toSpliced(2, 0, SITE_COLUMN) : BROKER_COLUMNS
}

/** The number of reachable brokers, as `3 brokers up`. */
export function brokersUpText(brokers: readonly BrokerDescription[]): string {
  return `${pluralize(brokers.filter(({ state }) => state !== 'unreachable').length, 'broker')} up`
}

export const HOST_COLUMN: Column<BrokerDescription> = leftColumn('HOST', ({ hostName }) => hostName || UNKNOWN)

export function isSameHost(first = '', second = ''): boolean {
  const normalized = (host: string): string => host.toLowerCase().replace(/^(127\.0\.0\.1|::1)$/, 'localhost')
  return normalized(first) === normalized(second)
}

/** Formats a broker's state. An unreachable broker may also be drained or decommissioning. */
export function stateOf({ state, drained, decommissioning }: BrokerDescription): string {
  if (state !== 'unreachable') return state === 'draining' && drained ? 'drained' : state
  if (decommissioning) return 'unreachable, decommissioning'
  return drained ? 'unreachable, drained' : state
}
