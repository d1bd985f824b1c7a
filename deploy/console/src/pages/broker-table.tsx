/** The table of brokers, with their state, disk usage and load. */
import type { Broker } from '@stratalog/proto/http-api'
import type { ComponentChildren } from 'preact'
import { integerOrUnknown, percent, UNKNOWN } from '../format/numbers.ts'
import { brokerPageUrl } from '../frame/router.ts'
import { Age, Amount, BytesPerSecond, Since } from '../parts/basics.tsx'
import { column, hidden, Table, type TableColumn } from '../parts/table.tsx'
import { FractionBar } from '../plots/small.tsx'

const COLUMNS: readonly TableColumn<Broker>[] = [
  column('Broker', '', ({ brokerId, host, port }) => (
    <a href={brokerPageUrl(brokerId)}>
      {brokerId}
      {host !== null && <span class="dim p2">{` ${host}:${port}`}</span>}
    </a>
  )),
  column('State', '', stateCell),
  column('Leaders', 'num', (broker) => ifReachable(broker, integerOrUnknown(broker.leaderCount))),
  column('Replicas', 'num p2', ({ replicaCount }) => integerOrUnknown(replicaCount)),
  column('Disk', 'num', (broker) => ifReachable(broker, diskCell(diskUsedFraction(broker)))),
  column(hidden('Disk usage as a bar'), 'p2', (broker) => {
    const fraction = broker.state === 'unreachable' ? null : diskUsedFraction(broker)
    return fraction !== null && <FractionBar fraction={fraction} isWarning={fraction >= NEARLY_FULL_FRACTION} />
  }),
  column('In', 'num p3', (broker) => ifReachable(broker, <BytesPerSecond value={broker.bytesInPerSecond} />)),
  column('Out', 'num p3', (broker) => ifReachable(broker, <BytesPerSecond value={broker.bytesOutPerSecond} />)),
  column('Rack', 'p3', ({ rack }) => rack || UNKNOWN),
  column('Uptime', 'num p2', (broker) => ifReachable(broker, <Age atMs={broker.startedAtMs} />)),
]
const NEARLY_FULL_FRACTION = 0.9

/** The part of a broker's disk that is in use; null if it is unknown. */
export function diskUsedFraction({ diskBytes, diskFreeBytes }: Broker): number | null {
  return diskBytes === null || diskFreeBytes === null || diskBytes === 0 ? null : 1 - diskFreeBytes / diskBytes
}

export function BrokerTable({ brokers }: { readonly brokers: readonly Broker[] }) {
  const toneOf = ({ state }: Broker): string => (state === 'unreachable' ? 'warn' : '')
  return <Table label="Brokers" columns={COLUMNS} items={brokers} keyOf={({ brokerId }) => brokerId} toneOf={toneOf} />
}

function stateText({ state, isDrained, isDecommissioning, leaderCount }: Broker): string {
  if (state !== 'unreachable') return state === 'draining' && isDrained && leaderCount === 0 ? 'drained' : state
  return isDecommissioning ? 'decommissioning, unreachable' : isDrained ? 'drained, unreachable' : state
}

function stateCell(broker: Broker) {
  const sinceAtMs = broker.state === 'unreachable' ? broker.unreachableSinceAtMs : null
  const since = (
    <span class="dim p2">
      <Since atMs={sinceAtMs} />
    </span>
  )
  return [stateText(broker), broker.isStandby && ', standby', sinceAtMs !== null && since]
}

function diskCell(usedFraction: number | null) {
  if (usedFraction === null) return UNKNOWN
  const amount = <Amount quantity={{ text: percent(usedFraction), unit: '%' }} />
  return usedFraction >= NEARLY_FULL_FRACTION ? <span class="warn-text">{amount}</span> : amount
}

function ifReachable({ state }: Broker, content: ComponentChildren): ComponentChildren {
  return state === 'unreachable' ? UNKNOWN : content
}
