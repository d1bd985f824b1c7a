/** The brokers page: the state of each broker, the effect of one more failure, and the metadata quorum. */
import type { Balance, Broker, Cluster, Problem, Quorum, Replica } from '@stratalog/proto/http-api'
import { openBalanceDialog } from '../actions/balance-actions.tsx'
import { openCancelDecommission, openDecommission, openDrain, openUndrain } from '../actions/broker-actions.tsx'
import { applyAtOnce } from '../actions/change-failure.tsx'
import { callApi } from '../api/client.ts'
import { useCluster } from '../api/cluster.ts'
import { mayDo } from '../api/session.ts'
import { useApi } from '../api/source.ts'
import { bytesText, counted, integerOrUnknown, shortBytes } from '../format/numbers.ts'
import { LazySites } from '../frame/lazy.tsx'
import { brokerPageUrl, pageUrl } from '../frame/router.ts'
import { PageHead, SectionHead, Since } from '../parts/basics.tsx'
import { Button } from '../parts/controls.tsx'
import { Section, toSentence } from '../parts/section.tsx'
import { CliCommand } from '../parts/shell.tsx'
import { column, ReplicaTable, type TableColumn } from '../parts/table.tsx'
import { hasValues } from '../plots/scale.ts'
import { LatencyPlot, TimePlot, type TimePlotProps, useHistory } from '../plots/time-plot.tsx'
import { BrokerTable } from './broker-table.tsx'
import { toleranceText } from './health-texts.ts'
import { Problems } from './problems.tsx'

const STATE_TEXTS: Readonly<Record<Balance['state'], string>> = {
  idle: 'Nothing is moved until a broker joins or leaves.',
  balancing: 'Replicas are being moved at a throttled rate.',
  waiting: 'Balancing is blocked.',
  paused: 'Paused: no new moves start.',
}

export function Brokers({ brokerId }: { readonly brokerId: number | null }) {
  const cluster = useCluster()
  const quorum = useApi('describeQuorum', {})
  const data = cluster.data.value
  const chosen = data?.brokers.find((broker) => broker.brokerId === brokerId)
  return (
    <>
      <PageHead title="Brokers">
        {data !== null && <p class="sum">{cluster.isStale ? 'The current state is unknown.' : summary(data)}</p>}
      </PageHead>
      <Section source={cluster} rows={3}>
        {({ brokers }) => <BrokerTable brokers={brokers} />}
      </Section>
      {brokerId !== null && data !== null && chosen === undefined && (
        <p class="empty">There is no broker {brokerId}.</p>
      )}
      {chosen !== undefined && <BrokerPanel broker={chosen} problems={data?.problems ?? []} />}
      {data?.brokers.some(({ site }) => site) && <LazySites name="SitesSection" />}
      {data !== null && data.brokers.length > 1 && <BalanceSection />}
      <SectionHead title="Metadata quorum" />
      <p class="sum">
        Topics, settings and replica placement are kept in a separate log. Its voters commit, the other brokers follow.
      </p>
      <Section source={quorum} rows={3}>
        {(state) => <QuorumTable quorum={state} />}
      </Section>
    </>
  )
}

/**
 * Summarizes the brokers' state, and what would happen if one more broker failed, so that operators can judge the risk.
 */
function summary({ brokers, partitions, tolerance }: Cluster): string {
  const runningCount = brokers.filter(({ state }) => state !== 'unreachable').length
  const counts =
    runningCount === brokers.length
      ? `All ${runningCount} are running.`
      : `${runningCount} of ${brokers.length} are running.`
  if (partitions.leaderless > 0)
    return `${counts} ${counted(partitions.leaderless, 'partition')} cannot be written or read.`
  if (brokers.length === 1) return 'One broker: if it fails, nothing can be written or read.'
  // `fragile` counts the partitions that would lose their majority if the most critical broker failed.
  if (partitions.fragile > 0)
    return `${counts} If one more fails, up to ${counted(partitions.fragile, 'partition becomes', 'partitions become')} unavailable.`
  return tolerance ? `${counts} ${toleranceText(tolerance)}` : counts
}

function BrokerPanel({ broker, problems }: { readonly broker: Broker; readonly problems: readonly Problem[] }) {
  const { brokerId, host, state, unreachableSinceAtMs, version, leaderCount, logBytes } = broker
  const isUnreachable = state === 'unreachable'
  const brokerProblems = problems.filter(({ place }) => place.brokerId === brokerId)
  return (
    <section class="panel" aria-label={`Broker ${brokerId}`}>
      <SectionHead title={`Broker ${brokerId}`}>
        <a href={pageUrl(['brokers'])}>Close</a>
      </SectionHead>
      {isUnreachable ? (
        <>
          <p>
            No contact
            <Since atMs={unreachableSinceAtMs} />. Check its process, its host{host !== null && ` (${host})`} and the
            network. Its log is on its standard error.
          </p>
          <CliCommand words={['cluster', 'health']} />
        </>
      ) : (
        <>
          {/* An empty `place` omits each problem's link, which would only lead back to this page. */}
          {brokerProblems.length > 0 && (
            <Problems problems={brokerProblems.map((problem) => ({ ...problem, place: {} }))} />
          )}
          <p>
            It runs {version ?? 'an unknown version'}, leads{' '}
            {leaderCount === null ? 'an unknown number of partitions' : counted(leaderCount, 'partition')} and stores{' '}
            {logBytes === null ? 'an unknown amount' : bytesText(logBytes)}.{' '}
            {state === 'running' && 'Drain it before you stop it: its partitions get other leaders first.'}
            {state === 'draining' && 'It is in maintenance: it leads no partitions and gets no new replicas.'}
            {state === 'decommissioning' && 'Its replicas are being moved to other brokers.'}
          </p>
          <BrokerPlots brokerId={brokerId} />
        </>
      )}
      {mayDo('alter-cluster') && <BrokerButtons broker={broker} />}
    </section>
  )
}

function BrokerButtons({ broker }: { readonly broker: Broker }) {
  const { state, isDrained, isDecommissioning } = broker
  return (
    <p class="buttons">
      {state === 'running' && <Button text="Drain…" onClick={() => openDrain(broker)} />}
      {isDrained && !isDecommissioning && <Button text="End maintenance…" onClick={() => openUndrain(broker)} />}
      {isDecommissioning ? (
        <Button text="Keep broker…" onClick={() => openCancelDecommission(broker)} />
      ) : (
        <Button text="Decommission…" class="danger" onClick={() => openDecommission(broker)} />
      )}
    </p>
  )
}

function QuorumTable({ quorum: { voters, learners, leaderEpoch } }: { readonly quorum: Quorum }) {
  const columns: readonly TableColumn<Replica>[] = [
    column('Broker', '', ({ brokerId }) => <a href={brokerPageUrl(brokerId)}>{brokerId}</a>),
    column('Role', '', (replica) => quorumRole(replica, leaderEpoch)),
    column('End offset', 'num', ({ logEndOffset }) => integerOrUnknown(logEndOffset)),
    column('Lag', 'num', ({ role, lagOffsets }) => (role === 'leader' ? '0' : integerOrUnknown(lagOffsets))),
  ]
  return <ReplicaTable label="Metadata quorum" columns={columns} items={[...voters, ...learners]} />
}

function quorumRole({ role, isLive }: Replica, leaderEpoch: number): string {
  const name = role === 'leader' ? `leader, epoch ${leaderEpoch}` : role === 'learner' ? 'observer' : role
  return isLive ? name : `${name}, unreachable`
}

/** Shows the state of replica balancing, with buttons to start, pause and resume it. */
function BalanceSection() {
  const source = useApi('describeBalance', {})
  return (
    <Section title="Balance" source={source} rows={1}>
      {({ state, obstacle, movingCount }) => (
        <>
          <p class="sum">
            {(state !== 'idle' || movingCount === 0) && STATE_TEXTS[state]} {obstacle !== null && toSentence(obstacle)}{' '}
            {movingCount > 0 && `${counted(movingCount, 'partition is', 'partitions are')} being moved.`}
          </p>
          {mayDo('alter-cluster') && <Buttons isPaused={state === 'paused'} isIdle={state === 'idle'} />}
        </>
      )}
    </Section>
  )
}

function Buttons({ isPaused, isIdle }: { readonly isPaused: boolean; readonly isIdle: boolean }) {
  return (
    <p class="buttons">
      {isIdle && <Button text="Balance now…" onClick={openBalanceDialog} />}
      {isPaused ? (
        <Button text="Resume" onClick={() => applyAtOnce('Resume balancing', callApi('resumeBalancing', {}))} />
      ) : (
        <Button text="Pause" onClick={() => applyAtOnce('Pause balancing', callApi('pauseBalancing', {}))} />
      )}
    </p>
  )
}

/** Plots a broker's throughput and write latency over the last hour. */
function BrokerPlots({ brokerId }: { readonly brokerId: number }) {
  const source = useHistory({ brokerId, minutes: 60 })
  return (
    <Section source={source} rows={5}>
      {({ endAtMs, bytesInPerSecond, bytesOutPerSecond, writeP99Ms }) => (
        <>
          {byteRatePlot('Written by clients, last hour', bytesInPerSecond, endAtMs)}
          {byteRatePlot('Read by clients', bytesOutPerSecond, endAtMs)}
          {hasValues(writeP99Ms) && <LatencyPlot values={writeP99Ms} endAtMs={endAtMs} height={82} showsTimeLabels />}
        </>
      )}
    </Section>
  )
}

function byteRatePlot(title: string, values: TimePlotProps['values'], endAtMs: number) {
  if (!hasValues(values)) return null
  const format = (value: number, isShort: boolean): string => `${isShort ? shortBytes(value) : bytesText(value)}/s`
  return <TimePlot title={title} values={values} endAtMs={endAtMs} measure="bytes" formatValue={format} height={64} />
}
