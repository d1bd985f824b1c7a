/** The overview page: problems, availability, traffic and recent changes. */
import type { Change, Cluster, Group, History } from '@stratalog/proto/http-api'
import { callApi } from '../api/client.ts'
import { useCluster } from '../api/cluster.ts'
import { currentTime } from '../api/connection.ts'
import { useSource } from '../api/source.ts'
import { durationText } from '../format/durations.ts'
import { bytesText, counted, integerText, percent, perSecond, shortCount } from '../format/numbers.ts'
import { groupPageUrl, pageUrl, replaceQuery, route, topicPageUrl } from '../frame/router.ts'
import { Choice, PageHead, SectionHead, Time } from '../parts/basics.tsx'
import { Section } from '../parts/section.tsx'
import { LatencyPlot } from '../plots/latency-plot.tsx'
import { latest } from '../plots/scale.ts'
import { type PlotEvent, TimePlot } from '../plots/time-plot.tsx'
import { BrokerTable, diskUsedFraction } from './broker-table.tsx'
import { Problems } from './problems.tsx'
import { Welcome } from './welcome.tsx'

type Range = '1h' | '6h' | '24h'

const RANGES: readonly (readonly [Range, string])[] = [
  ['1h', '1 h'],
  ['6h', '6 h'],
  ['24h', '24 h'],
]
const MINUTES: Readonly<Record<Range, number>> = { '1h': 60, '6h': 360, '24h': 1440 }
const RANGE_TITLES: Readonly<Record<Range, string>> = {
  '1h': 'Last hour',
  '6h': 'Last 6 hours',
  '24h': 'Last 24 hours',
}
const CHANGES_SHOWN_MAX = 12
/** Lag above this is mentioned in the summary of a healthy cluster. */
const NOTABLE_LAG_MS = 10_000

export function Overview() {
  const cluster = useCluster()
  // Polls every 5 s until the first topic exists.
  const topics = useSource(
    'first topic',
    () => callApi('listTopics', { limit: 1 }),
    ({ total }) => (total === 0 ? 5000 : 0),
  )
  const showsWelcome = topics.data.value?.total === 0 && (cluster.data.value?.problems.length ?? 0) === 0
  if (showsWelcome) return <Welcome brokerCount={cluster.data.value?.brokers.length ?? 0} />
  return (
    <Section source={cluster} rows={8}>
      {(data) => (
        <>
          <PageHead title={headline(data)}>
            <p class="sum">{summary(data)}</p>
          </PageHead>
          <div class="columns">
            <div>
              {data.problems.length > 0 ? <Problems problems={data.problems} /> : <HealthSummary cluster={data} />}
              {data.notices.map((notice) => (
                <p key={notice} class="dim">
                  {notice}
                </p>
              ))}
              <Traffic events={eventsOf(data)} isRecentlyStarted={isRecentlyStarted(data)} />
            </div>
            <Changes />
          </div>
          <SectionHead title="Brokers">
            <a href={pageUrl(['brokers'])}>Details</a>
          </SectionHead>
          <BrokerTable brokers={data.brokers} />
        </>
      )}
    </Section>
  )
}

function headline({ problems }: Cluster): string {
  if (problems.length === 0) return 'Everything is healthy'
  return problems.length === 1 ? '1 problem needs attention' : `${integerText(problems.length)} problems need attention`
}

/** Summarizes the cluster's state. Availability comes first, because it determines the urgency. */
function summary({ partitions, problems }: Cluster): string {
  const { total, leaderless } = partitions
  const availability =
    leaderless === 0
      ? 'All partitions accept reads and writes.'
      : `${integerText(leaderless)} of ${counted(total, 'partition')} ${leaderless === 1 ? 'accepts' : 'accept'} no reads and writes.`
  const isCorrupt = problems.some(({ kind }) => kind === 'damaged-replicas')
  return isCorrupt || leaderless > 0 ? availability : `${availability} No acknowledged record was lost.`
}

function HealthSummary({ cluster }: { readonly cluster: Cluster }) {
  const { partitions, brokers } = cluster
  const groups = useSource('groups', () => callApi('listGroups', {})).data.value?.groups ?? []
  const fullest = brokers
    .map((broker) => ({ broker, share: diskUsedFraction(broker) }))
    .reduce<{ id: number; share: number; freeBytes: number } | null>(
      (fullestSoFar, { broker, share }) =>
        share !== null && share > (fullestSoFar?.share ?? -1)
          ? { id: broker.brokerId, share, freeBytes: broker.diskFreeBytes! }
          : fullestSoFar,
      null,
    )
  return (
    <dl class="answers">
      <SummaryItem title="Partitions" value={integerText(partitions.total)} detail="all have a leader" />
      <SummaryItem
        title="Replicas"
        value="All in sync"
        detail={
          partitions.moving === 0 ? 'none is being moved' : `${counted(partitions.moving, 'partition')} being moved`
        }
      />
      <SummaryItem title="Consumer groups" value={integerText(groups.length)} detail={groupDetail(groups)} />
      {fullest !== null && (
        <SummaryItem
          title="Disk space"
          value={`${percent(1 - fullest.share)} % free`}
          detail={`${bytesText(fullest.freeBytes)} on broker ${fullest.id}, the fullest`}
        />
      )}
    </dl>
  )
}

function groupDetail(groups: readonly Group[]): string {
  if (groups.length === 0) return 'none yet'
  const highestLagMs = Math.max(...groups.map(({ lagMs }) => lagMs ?? 0))
  return highestLagMs < NOTABLE_LAG_MS ? 'all keep up' : `highest lag ${durationText(highestLagMs)}`
}

function SummaryItem({
  title,
  value,
  detail,
}: {
  readonly title: string
  readonly value: string
  readonly detail: string
}) {
  return (
    <div>
      <dt>{title}</dt>
      <dd>
        <strong>{value}</strong> <span class="dim">{detail}</span>
      </dd>
    </div>
  )
}

/** Returns events to mark in the plots, where they help to explain a change. */
function eventsOf({ problems }: Cluster): PlotEvent[] {
  return problems.flatMap(({ kind, sinceAtMs, place: { brokerId } }) =>
    kind === 'broker-unreachable' && sinceAtMs !== null
      ? [{ atMs: sinceAtMs, label: `broker ${brokerId} unreachable` }]
      : [],
  )
}

/**
 * Whether all brokers started within the last hour. Brokers keep no history from before their start, so a plot of a
 * longer range would be mostly empty.
 */
function isRecentlyStarted({ brokers }: Cluster): boolean {
  const oldestAtMs = Math.min(...brokers.flatMap(({ startedAtMs }) => startedAtMs ?? []))
  return currentTime() - oldestAtMs < 3_600_000
}

function Traffic({
  events,
  isRecentlyStarted,
}: {
  readonly events: readonly PlotEvent[]
  readonly isRecentlyStarted: boolean
}) {
  const chosen = route.value.query.get('range')
  const defaultRange = isRecentlyStarted ? '1h' : '6h'
  const range = RANGES.find(([each]) => each === chosen)?.[0] ?? defaultRange
  const history = useSource(`history ${range}`, () => callApi('readHistory', { minutes: MINUTES[range] }), 30_000)
  return (
    <section aria-label="Traffic">
      <SectionHead title={RANGE_TITLES[range]}>
        <Choice
          label="Range"
          choices={RANGES}
          value={range}
          onChoose={(next) => replaceQuery({ range: next === defaultRange ? null : next })}
        />
      </SectionHead>
      <Section source={history} rows={7}>
        {(data) => <TrafficPlots history={data} events={events} />}
      </Section>
    </section>
  )
}

function TrafficPlots({ history, events }: { readonly history: History; readonly events: readonly PlotEvent[] }) {
  const { endAtMs, recordsInPerSecond, writeP99Ms, lagMs } = history
  if ([recordsInPerSecond, writeP99Ms, lagMs].every((values) => latest(values) === null)) {
    return <p class="empty">Brokers record one value per minute. Data will appear soon.</p>
  }
  const unlabeledEvents = events.map(({ atMs }) => ({ atMs, label: '' }))
  const isLagHigh = (latest(lagMs) ?? 0) > 60_000
  return (
    <>
      <TimePlot
        title="Records written"
        values={recordsInPerSecond}
        endAtMs={endAtMs}
        measure="count"
        formatValue={(value, isShort) => (isShort ? `${shortCount(value)}/s` : `${perSecond(value).text} /s`)}
        events={events}
        height={88}
      />
      <LatencyPlot
        values={writeP99Ms}
        endAtMs={endAtMs}
        events={unlabeledEvents}
        height={latest(lagMs) === null ? 86 : 68}
        showsTimeLabels={latest(lagMs) === null}
      />
      {latest(lagMs) !== null && (
        <TimePlot
          title="Highest consumer lag"
          values={lagMs}
          endAtMs={endAtMs}
          measure="ms"
          formatValue={(value) => durationText(value)}
          events={unlabeledEvents}
          height={86}
          isBad={isLagHigh}
          showsTimeLabels
        />
      )}
    </>
  )
}

function Changes() {
  const changes = useSource('changes', () => callApi('listChanges', { limit: CHANGES_SHOWN_MAX }))
  return (
    <section class="side" aria-label="Recent changes">
      <SectionHead title="Recent changes" />
      <Section source={changes}>
        {({ changes }) =>
          changes.length === 0 ? (
            <p class="dim">None since the brokers were started.</p>
          ) : (
            <ol class="changes">
              {changes.map((change, index) => (
                <li key={index}>
                  <Time atMs={change.atMs} />
                  <span>
                    <ChangeText change={change} />
                    {change.user !== null && <span class="dim"> by {change.user}</span>}
                  </span>
                </li>
              ))}
            </ol>
          )
        }
      </Section>
    </section>
  )
}

/** Renders a change. If its text starts with the name of the topic or group, that name becomes a link. */
function ChangeText({ change: { text, place: subject } }: { readonly change: Change }) {
  const { topic, group } = subject
  const name = topic ?? group
  if (name === undefined || !text.startsWith(name)) return text
  return (
    <>
      <a href={topic === undefined ? groupPageUrl(name) : topicPageUrl(name)}>{name}</a>
      {text.slice(name.length)}
    </>
  )
}
