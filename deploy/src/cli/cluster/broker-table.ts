/** Brokers as rows of a table. */
import { type BrokerDescription, formatAddress } from '@stratalog/client'
import { formatBytes } from '../output/quantity.ts'
import { type Column, left, right } from '../output/table.ts'

const UNKNOWN = '-'

/** Wraps a cell formatter so that the cell shows `-` for an unreachable broker. */
function ifUp(cell: (broker: BrokerDescription) => string | number): Column<BrokerDescription>['cell'] {
  return (broker) => (broker.pid === 0 ? UNKNOWN : cell(broker))
}

export const BROKER_COLUMNS: readonly Column<BrokerDescription>[] = [
  right('BROKER', ({ brokerId }) => brokerId),
  left('ADDRESS', ({ address }) => (address === null ? 'unknown' : formatAddress(address))),
  left('RACK', ({ rack }) => rack || UNKNOWN),
  right(
    'PID',
    ifUp(({ pid }) => pid),
  ),
  left('STATE', stateOf),
  right(
    'LEADS',
    ifUp(({ leaderCount }) => leaderCount),
  ),
  right(
    'REPLICAS',
    ifUp(({ replicaCount }) => replicaCount),
  ),
  right(
    'SIZE',
    ifUp(({ logBytes }) => formatBytes(logBytes)),
  ),
  right('FREE', ({ diskFreeBytes, diskBytes }) =>
    diskBytes === 0 ? UNKNOWN : `${formatBytes(diskFreeBytes)} of ${formatBytes(diskBytes)}`,
  ),
  left(
    'VERSION',
    ifUp(({ version }) => version),
  ),
  right('KNOWS LEVEL', ({ featureLevelMax }) => featureLevelMax || UNKNOWN),
  left(
    'STARTED',
    ifUp(({ startedAtMs }) => new Date(startedAtMs).toISOString()),
  ),
]

/** Formats a broker's state. An unreachable broker may also be drained or decommissioning. */
export function stateOf({ state, drained, decommissioning }: BrokerDescription): string {
  if (state !== 'unreachable') return state === 'draining' && drained ? 'drained' : state
  if (decommissioning) return 'unreachable, decommissioning'
  return drained ? 'unreachable, drained' : state
}
