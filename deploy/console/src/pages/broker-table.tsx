/** The table of brokers, with their state, disk usage and load. */
import type { Broker } from '@stratalog/proto/http-api'
import { integerOrUnknown, percent, UNKNOWN } from '../format/numbers.ts'
import { brokerPageUrl } from '../frame/router.ts'
import { Age, Amount, BytesPerSecond, Since } from '../parts/basics.tsx'
import { hidden, TableFrame } from '../parts/table.tsx'
import { FractionBar } from '../plots/small.tsx'

// The CSS classes `p2` and `p3` mark lower-priority content, which is hidden on narrow screens.
const COLUMNS = [
  { name: 'Broker' },
  { name: 'State' },
  { name: 'Leaders', kind: 'num' },
  { name: 'Replicas', kind: 'num p2' },
  { name: 'Disk', kind: 'num' },
  { name: hidden('Disk usage as a bar'), kind: 'p2' },
  { name: 'In', kind: 'num p3' },
  { name: 'Out', kind: 'num p3' },
  { name: 'Rack', kind: 'p3' },
  { name: 'Uptime', kind: 'num p2' },
]
const NEARLY_FULL_FRACTION = 0.9

/** The part of a broker's disk that is in use; null if it is unknown. */
export function diskUsedFraction({ diskBytes, diskFreeBytes }: Broker): number | null {
  return diskBytes === null || diskFreeBytes === null || diskBytes === 0 ? null : 1 - diskFreeBytes / diskBytes
}

export function BrokerTable({ brokers }: { readonly brokers: readonly Broker[] }) {
  return (
    <TableFrame label="Brokers" columns={COLUMNS}>
      {brokers.map((broker) => (
        <BrokerRow key={broker.brokerId} broker={broker} />
      ))}
    </TableFrame>
  )
}

function stateText({ state, isDrained, isDecommissioning, leaderCount }: Broker): string {
  if (state !== 'unreachable') return state === 'draining' && isDrained && leaderCount === 0 ? 'drained' : state
  return isDecommissioning ? 'decommissioning, unreachable' : isDrained ? 'drained, unreachable' : state
}

function BrokerRow({ broker }: { readonly broker: Broker }) {
  const { brokerId, host, port, state, rack, unreachableSinceAtMs } = broker
  const isUnreachable = state === 'unreachable'
  const usedFraction = isUnreachable ? null : diskUsedFraction(broker)
  const isNearlyFull = usedFraction !== null && usedFraction >= NEARLY_FULL_FRACTION
  return (
    <tr class={isUnreachable ? 'warn' : ''}>
      <td>
        <a href={brokerPageUrl(brokerId)}>
          {brokerId}
          {host !== null && (
            <span class="dim p2">
              {' '}
              {host}:{port}
            </span>
          )}
        </a>
      </td>
      <td>
        {stateText(broker)}
        {broker.isStandby && ', standby'}
        {isUnreachable && unreachableSinceAtMs !== null && (
          <span class="dim p2">
            <Since atMs={unreachableSinceAtMs} />
          </span>
        )}
      </td>
      <td class="num">{isUnreachable ? UNKNOWN : integerOrUnknown(broker.leaderCount)}</td>
      <td class="num p2">{integerOrUnknown(broker.replicaCount)}</td>
      <td class={isNearlyFull ? 'num warn-text' : 'num'}>
        {usedFraction === null ? UNKNOWN : <Amount quantity={{ text: percent(usedFraction), unit: '%' }} />}
      </td>
      <td class="p2">{usedFraction !== null && <FractionBar fraction={usedFraction} isWarning={isNearlyFull} />}</td>
      <td class="num p3">{isUnreachable ? UNKNOWN : <BytesPerSecond value={broker.bytesInPerSecond} />}</td>
      <td class="num p3">{isUnreachable ? UNKNOWN : <BytesPerSecond value={broker.bytesOutPerSecond} />}</td>
      <td class="p3">{rack || UNKNOWN}</td>
      <td class="num p2">{isUnreachable ? UNKNOWN : <Age atMs={broker.startedAtMs} />}</td>
    </tr>
  )
}
