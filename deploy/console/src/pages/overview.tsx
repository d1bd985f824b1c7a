/** The overview page: problems, availability, traffic and recent changes. */
import { formatDuration } from '@stratalog/proto/duration'
import type { Change, Cluster, GroupList, History } from '@stratalog/proto/http-api'
import { useCluster } from '../api/cluster.ts'
import { currentTime } from '../api/connection.ts'
import { isRestricted } from '../api/session.ts'
import { useApi } from '../api/source.ts'
import { bytesText, counted, integerOrUnknown, integerText, percent, perSecond, shortCount } from '../format/numbers.ts'
import { groupPageUrl, pageUrl, replaceQuery, route, topicPageUrl } from '../frame/router.ts'
import { Choice, PageHead, SectionHead, StatusMessage, Time } from '../parts/basics.tsx'
import { Section } from '../parts/section.tsx'
import { hasValues } from '../plots/scale.ts'
import { LatencyPlot, type PlotEvent, TimePlot, useHistory } from '../plots/time-plot.tsx'
import { BrokerTable, diskUsedFraction } from './broker-table.tsx'
import { availabilityText, healthHeadline, lagText, toleranceText } from './health-texts.ts'
import { Problems } from './problems.tsx'
import { Welcome } from './welcome.tsx'

const RANGES = {
  '1h': { label: '1 h', minutes: 60, title: 'Last hour' },
  '6h': { label: '6 h', minutes: 360, title: 'Last 6 hours' },
  '24h': { label: '24 h', minutes: 1440, title: 'Last 24 hours' },
}
const RANGE_CHOICES = Object.entries(RANGES).map(([range, { label }]) => [range as keyof typeof RANGES, label] as const)

const CHANGES_SHOWN_MAX = 12

export function Overview() {
  const cluster = useCluster()
  // Polls every 5 s until the first topic exists.
  const topics = useApi('listTopics', { limit: 1 }, ({ total }) => (total === 0 ? 5000 : 0))
  const current = cluster.isStale ? null : cluster.data.value
  const hasNoTopics = topics.data.value?.total === 0 && !isRestricted()
  if (hasNoTopics && current?.problems.length === 0 && current.incidents.length === 0)
    return <Welcome brokerCount={current.brokers.length} />
  return (
    <Section source={cluster} rows={8}>
      {(data) => (
        <>
          <PageHead title={cluster.isStale ? 'The current state is unknown' : healthHeadline(data)}>
            <p class="sum">{cluster.isStale ? 'This page shows the last known state.' : availabilityText(data)}</p>
          </PageHead>
          {data.areProblemsHidden ? (
            <StatusMessage>
              Problems, traffic and recent changes require the Describe permission on the cluster. You can open the{' '}
              <a href={pageUrl(['topics'])}>topics</a> and <a href={pageUrl(['groups'])}>groups</a> that your ACLs
              allow.
            </StatusMessage>
          ) : (
            <ClusterActivity cluster={data} />
          )}
          <SectionHead title="Brokers">
            <a href={pageUrl(['brokers'])}>Details</a>
          </SectionHead>
          <BrokerTable brokers={data.brokers} />
        </>
      )}
    </Section>
  )
}

function ClusterActivity({ cluster }: { readonly cluster: Cluster }) {
  // Nothing ranks above an incident.
  const listed = [...cluster.incidents.map(({ problem }) => problem), ...cluster.problems]
  return (
    <div class="columns">
      <div>
        {listed.length > 0 && <Problems problems={listed} />}
        {cluster.problems.length === 0 && <HealthSummary cluster={cluster} />}
        {cluster.tolerance && <p class="dim">{toleranceText(cluster.tolerance)}</p>}
        {cluster.notices.map((notice) => (
          <p key={notice} class="dim">
            {notice}
          </p>
        ))}
        <Traffic cluster={cluster} />
      </div>
      <Changes />
    </div>
  )
}

function HealthSummary({ cluster }: { readonly cluster: Cluster }) {
  const { partitions, brokers } = cluster
  const { total, leaderless, underReplicated, moving } = partitions
  const groups = useApi('listGroups', {}).data.value
  const [fullest] = brokers
    .flatMap((broker) => {
      const share = diskUsedFraction(broker)
      return share === null ? [] : { ...broker, share }
    })
    .sort((a, b) => b.share - a.share)
  const leaders = leaderless === 0 ? 'all have a leader' : `${integerText(leaderless)} without a leader`
  const moves = moving === 0 ? 'none is being moved' : `${counted(moving, 'partition')} being moved`
  return (
    <dl class="answers">
      {summaryItem('Partitions', integerText(total), leaders)}
      {summaryItem('Replicas', leaderless + underReplicated === 0 ? 'All in sync' : 'Not all in sync', moves)}
      {summaryItem('Consumer groups', integerOrUnknown(groups?.groups.length), groupDetail(groups))}
      {fullest !== undefined && summaryItem('Disk space', `${percent(1 - fullest.share)} % free`, diskDetail(fullest))}
    </dl>
  )
}

function groupDetail(list: GroupList | null): string {
  if (list === null) return 'unknown'
  return list.groups.length + list.errors.length === 0 ? 'none yet' : lagText(list)
}

function diskDetail({ diskFreeBytes, brokerId }: Cluster['brokers'][number]): string {
  return `${bytesText(diskFreeBytes!)} on broker ${brokerId}, the fullest`
}

function summaryItem(title: string, value: string, detail: string) {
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

function Traffic({ cluster }: { readonly cluster: Cluster }) {
  const chosen = route.value.query.get('range')
  const defaultRange = isRecentlyStarted(cluster) ? '1h' : '6h'
  const range = RANGE_CHOICES.find(([each]) => each === chosen)?.[0] ?? defaultRange
  const history = useHistory({ minutes: RANGES[range].minutes })
  return (
    <section aria-label="Traffic">
      <SectionHead title={RANGES[range].title}>
        <Choice
          label="Range"
          choices={RANGE_CHOICES}
          value={range}
          onChoose={(next) => replaceQuery({ range: next === defaultRange ? null : next })}
        />
      </SectionHead>
      <Section source={history} rows={7}>
        {(data) => <TrafficPlots history={data} events={eventsOf(cluster)} />}
      </Section>
    </section>
  )
}

function TrafficPlots({ history, events }: { readonly history: History; readonly events: readonly PlotEvent[] }) {
  const { endAtMs, recordsInPerSecond, writeP99Ms, lagMs } = history
  if ([recordsInPerSecond, writeP99Ms, lagMs].every((values) => !hasValues(values))) {
    return <p class="empty">Brokers record one value per minute. Data will appear soon.</p>
  }
  const unlabeledEvents = events.map(({ atMs }) => ({ atMs, label: '' }))
  const isLagHigh = (lagMs.at(-1) ?? 0) > 60_000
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
        height={!hasValues(lagMs) ? 86 : 68}
        showsTimeLabels={!hasValues(lagMs)}
      />
      {hasValues(lagMs) && (
        <TimePlot
          title="Highest consumer lag"
          values={lagMs}
          endAtMs={endAtMs}
          measure="ms"
          formatValue={(value) => formatDuration(value)}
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
  const changes = useApi('listChanges', { limit: CHANGES_SHOWN_MAX })
  return (
    <section class="side" aria-label="Recent changes">
      <Section title="Recent changes" source={changes}>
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
