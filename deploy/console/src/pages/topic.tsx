/** The page of a topic: a summary, and tabs for its records, keys, partitions, consumer groups, schemas and settings. */
import { formatDuration } from '@stratalog/proto/duration'
import type { ApiError, Partition, Topic } from '@stratalog/proto/http-api'
import { openUndeleteTopic } from '../actions/deletion-actions.tsx'
import { openAddPartitions, openChangeReplicationFactor } from '../actions/topic-actions.tsx'
import { useCluster } from '../api/cluster.ts'
import { allowsChanges, mayDo, mayDoOnTopic, seesAllGroups } from '../api/session.ts'
import { useApi } from '../api/source.ts'
import { bytesText, counted, integerOrUnknown, perSecond, UNKNOWN } from '../format/numbers.ts'
import { replicasText } from '../format/replicas.ts'
import { openDialog } from '../frame/dialog.tsx'
import { Lazy, LazyRecords, LazySchemas, LazyTabs } from '../frame/lazy.tsx'
import { brokerPageUrl, pageUrl, queuePageUrl, tablePageUrl, topicPageUrl } from '../frame/router.ts'
import { Bytes, joined, PageHead, PerSecond, SeverityMark, tabLinks } from '../parts/basics.tsx'
import { Button } from '../parts/controls.tsx'
import { NoneVisible } from '../parts/none-visible.tsx'
import { ErrorList, ErrorMessage, Section } from '../parts/section.tsx'
import { FirstStep } from '../parts/shell.tsx'
import { column, hidden, Table, type TableColumn } from '../parts/table.tsx'
import { FractionBar } from '../plots/small.tsx'
import { parseRecordPosition } from '../records/record-position.ts'
import { GroupList } from './group-list.tsx'
import type { TopicTabProps } from './topic-tab.ts'

const TABS = [
  ['', 'Records'],
  ['keys', 'Keys'],
  ['partitions', 'Partitions'],
  ['tiers', 'Tiered storage'],
  ['groups', 'Consumer groups'],
  ['schemas', 'Schemas'],
  ['settings', 'Settings'],
] as const

interface PageProps {
  readonly name: string
  readonly tab: string
  /** The path segment after the tab: a record position (`PARTITION@OFFSET`) or a partition number. */
  readonly item: string | null
}

export function TopicPage({ name, tab, item }: PageProps) {
  const source = useApi('describeTopic', { topic: name })
  const topic = source.data.value
  const error = source.error.value
  const tabUrl = (path: string): string => (path === '' ? topicPageUrl(name) : topicPageUrl(name, path))
  const activeTab = tab === 'records' ? '' : tab
  const tabs = TABS.filter(([path]) => path !== 'tiers' || topic?.remoteBytes !== undefined)
  return (
    <>
      <PageHead title={name} breadcrumb={<a href={pageUrl(['topics'])}>Topics</a>}>
        {topic !== null && <TopicSummary topic={topic} />}
        <span class="grow" />
        {topic?.isInternal === false && mayDoOnTopic(topic, 'write') && (
          <Button text="Produce record…" onClick={() => openProduceRecord(topic)} />
        )}
      </PageHead>
      {error !== null && topic === null ? (
        <MissingTopic name={name} error={error} />
      ) : (
        <>
          <nav class="tabs" aria-label="Topic">
            {tabLinks(tabs.map(([path, text]) => [text, tabUrl(path), path === activeTab]))}
          </nav>
          <Tab name={name} tab={activeTab} item={item} topic={topic} />
        </>
      )}
    </>
  )
}

function openProduceRecord(topic: Topic): void {
  openDialog(`Produce a record to ${topic.name}`, () => <LazySchemas name="ProduceRecord" topic={topic} />)
}

function TopicSummary({ topic }: { readonly topic: Topic }) {
  const {
    partitionCount,
    movingPartitionCount = 0,
    recordsInPerSecond,
    logBytes,
    remoteBytes,
    retentionMs,
    cleanupPolicy,
  } = topic
  const isCompacted = cleanupPolicy.includes('compact')
  const hasDeletePolicy = cleanupPolicy.includes('delete')
  return (
    <p class="sum facts">
      <span>
        {counted(partitionCount, 'partition')}, {replicasText(topic)}
      </span>
      {movingPartitionCount > 0 && <span>{counted(movingPartitionCount, 'partition')} being moved</span>}
      {recordsInPerSecond !== null && <span>{perSecond(recordsInPerSecond).text} records/s</span>}
      {typeof topic.recordCount === 'number' && <span>up to {counted(topic.recordCount, 'record')}</span>}
      {logBytes !== null && (
        <span>
          {bytesText(logBytes)}
          {remoteBytes !== undefined && ' on disk'}
        </span>
      )}
      {typeof remoteBytes === 'number' && <span>{bytesText(remoteBytes)} in the bucket</span>}
      {isCompacted && <span>compacted</span>}
      {hasDeletePolicy && (
        <span>{retentionMs === null ? 'kept forever' : `${formatDuration(retentionMs)} retention`}</span>
      )}
      {topic.isQueue && <QueueLink name={topic.name} />}
      {topic.hasTable && <a href={tablePageUrl(topic.name)}>Open the table</a>}
    </p>
  )
}

function QueueLink({ name }: { readonly name: string }) {
  const queue = name.replace(/\.dead$/, '')
  return <a href={queuePageUrl(queue, queue, queue === name ? '' : 'dead')}>Open the queue</a>
}

function Tab({ name, tab, item, topic }: PageProps & { readonly topic: Topic | null }) {
  switch (tab) {
    case '': {
      const position = item === null ? null : parseRecordPosition(item)
      if (item !== null && position === null) {
        return <p class="empty">Invalid record position {item}. Expected PARTITION@OFFSET, such as 7@48211907.</p>
      }
      return <LazyRecords name="Records" topic={name} openPosition={position} topicInfo={topic} />
    }
    case 'keys':
      return <LazyTabs name="TopicKeys" topic={name} topicInfo={topic} />
    case 'partitions':
      if (item === null) return <Partitions topic={name} topicInfo={topic} />
      return <Lazy name="PartitionPage" topic={name} partition={Number(item)} topicInfo={topic} />
    case 'tiers':
      return <LazyTabs name="TopicTiers" topic={name} />
    case 'groups':
      return <TopicGroups topic={name} />
    case 'schemas':
      return <LazySchemas name="TopicSubjects" topic={name} />
    case 'settings':
      return <LazyTabs name="TopicSettings" topic={name} topicInfo={topic} />
    default:
      return <p class="empty">There is no such page.</p>
  }
}

function TopicGroups({ topic }: { readonly topic: string }) {
  const source = useApi('listTopicGroups', { topic })
  return (
    <Section source={source} rows={5}>
      {({ groups, errors }) => (
        <>
          <ErrorList errors={errors} />
          {groups.length > 0 && <GroupList groups={groups} />}
          {groups.length + errors.length === 0 && <NoGroups topic={topic} />}
        </>
      )}
    </Section>
  )
}

function NoGroups({ topic }: { readonly topic: string }) {
  if (!seesAllGroups()) return <NoneVisible items="consumer groups" resource="group" />
  const words = ['consume', [topic], '--group', 'NAME']
  return <FirstStep text="No consumer group has read this topic yet. Start one with:" words={words} />
}

/** The partitions of a topic: leaders, replicas, and which are under-replicated. */
function Partitions({ topic, topicInfo }: TopicTabProps) {
  const source = useApi('listPartitions', { topic })
  return (
    <Section source={source} rows={6}>
      {({ partitions }) => (
        <>
          <HealthNotice partitions={partitions} />
          <Table
            label={`Partitions of ${topic}`}
            columns={partitionColumns(topic, partitions)}
            items={partitions}
            toneOf={toneOf}
          />
          {topicInfo !== null && <Buttons topic={topicInfo} />}
        </>
      )}
    </Section>
  )
}

function Buttons({ topic }: { readonly topic: Topic }) {
  return (
    <p class="buttons">
      {mayDoOnTopic(topic, 'alter') && <Button text="Add partitions…" onClick={() => openAddPartitions(topic)} />}
      {mayDo('alter-cluster') && (
        <Button text="Change replication factor…" onClick={() => openChangeReplicationFactor(topic)} />
      )}
    </p>
  )
}

/** Estimates the record count from the offsets. The estimate includes compaction gaps and control batches. */
function estimatedRecordCount({ logStartOffset, endOffset }: Partition): number | null {
  return logStartOffset === null || endOffset === null ? null : endOffset - logStartOffset
}

/** Summarizes leaderless and under-replicated partitions, and names the unreachable brokers that cause them. */
function HealthNotice({ partitions }: { readonly partitions: readonly Partition[] }) {
  const cluster = useCluster().data.value
  const unreachableIds = new Set(
    cluster?.brokers.filter(({ state }) => state === 'unreachable').map(({ brokerId }) => brokerId),
  )
  const leaderless = partitions.filter(({ problems }) => problems.includes('leaderless'))
  const leaderlessCount = leaderless.length
  const underReplicated = partitions.filter(({ problems }) => problems.includes('under-replicated'))
  const causingBrokerIds = [...unreachableIds].filter((id) =>
    [...leaderless, ...underReplicated].some(({ replicas }) => replicas.some(({ brokerId }) => brokerId === id)),
  )
  if (leaderlessCount === 0 && underReplicated.length === 0) return null
  const brokerLinks = causingBrokerIds.map((id) => <a href={brokerPageUrl(id)}>broker {id}</a>)
  return (
    <p class="note">
      <SeverityMark tone={leaderlessCount > 0 ? 'bad' : 'warn'} />
      {leaderlessCount > 0
        ? `${leaderlessCount} of ${counted(partitions.length, 'partition')} cannot be written or read (${leaderless
            .slice(0, 10)
            .map(({ partition }) => partition)
            .join(', ')}${leaderlessCount > 10 ? ', …' : ''})`
        : `${underReplicated.length} of ${counted(partitions.length, 'partition')} ${underReplicated.length === 1 ? 'has' : 'have'} fewer replicas in sync than there should be`}
      {causingBrokerIds.length > 0 && ', because '}
      {joined(brokerLinks, ' and ')}
      {causingBrokerIds.length > 0 && ` ${causingBrokerIds.length === 1 ? 'is' : 'are'} unreachable`}.
    </p>
  )
}

function partitionColumns(topic: string, partitions: readonly Partition[]): TableColumn<Partition>[] {
  const largestCount = Math.max(1, ...partitions.map((each) => estimatedRecordCount(each) ?? 0))
  return [
    column('Partition', 'num', ({ partition }) => (
      <a href={topicPageUrl(topic, 'partitions', partition)}>{partition}</a>
    )),
    column('Leader', 'num', ({ leaderId }) => leaderId ?? UNKNOWN),
    column('Replicas', '', replicasCell),
    column('Start offset', 'num p2', ({ logStartOffset }) => integerOrUnknown(logStartOffset)),
    column('End offset', 'num', ({ endOffset }) => integerOrUnknown(endOffset)),
    column('Records', 'num p2', (partition) => integerOrUnknown(estimatedRecordCount(partition))),
    column(hidden('Records as a bar'), 'p3', (partition) => {
      const count = estimatedRecordCount(partition)
      return count !== null && <FractionBar fraction={count / largestCount} />
    }),
    column('On disk', 'num p3', ({ logBytes }) => <Bytes value={logBytes} />),
    column('Write rate', 'num p3', ({ recordsInPerSecond }) => <PerSecond value={recordsInPerSecond} />),
  ]
}

function toneOf({ problems }: Partition): string {
  if (problems.includes('leaderless')) return 'bad'
  return problems.includes('damaged') || problems.includes('disk-full') ? 'warn' : ''
}

function replicasCell({ replicas, targetReplicas }: Partition) {
  const inSyncCount = replicas.filter(({ isCaughtUp, isLive }) => isCaughtUp && isLive).length
  const note = (text: string) => <span class="dim p2">{`  ${text}`}</span>
  return (
    <>
      {joined(replicas.map(({ brokerId, isLive }) => <span class={isLive ? '' : 'gone'}>{brokerId}</span>))}
      {inSyncCount < replicas.length && note(`${inSyncCount} of ${replicas.length} in sync`)}
      {targetReplicas !== null && targetReplicas.length > 0 && note(`moving to ${targetReplicas.join(', ')}`)}
    </>
  )
}

function MissingTopic({ name, error }: { readonly name: string; readonly error: ApiError }) {
  const { data } = useApi('listDeletedTopics', {})
  const deleted = data.value?.topics.find((each) => each.name === name)
  if (deleted === undefined || error.code !== 'UNKNOWN_TOPIC_OR_PARTITION') return <ErrorMessage error={error} />
  return (
    <p class="sum">
      This topic was deleted, and its records can still be brought back.{' '}
      {allowsChanges() && deleted.rights.includes('delete') && (
        <Button text="Undelete…" onClick={() => openUndeleteTopic(deleted)} />
      )}
    </p>
  )
}
