/** The page of a topic: a summary, and tabs for its records, keys, partitions, consumer groups, schemas and settings. */

import { formatDuration } from '@stratalog/proto/duration'
import type { ApiError, Partition, Topic } from '@stratalog/proto/http-api'
import { openUndeleteTopic } from '../actions/deletion-actions.tsx'
import { openAddPartitions, openChangeReplicationFactor } from '../actions/topic-actions.tsx'
import { callApi } from '../api/client.ts'
import { useCluster } from '../api/cluster.ts'
import { allowsChanges, mayAlterCluster, mayDoOnTopic, seesAllGroups } from '../api/session.ts'
import { useSource } from '../api/source.ts'
import { bytesText, counted, integerOrUnknown, perSecond, UNKNOWN } from '../format/numbers.ts'
import { replicasText } from '../format/replicas.ts'
import { openDialog } from '../frame/dialog.tsx'
import { Lazy, LazyRecords, LazySchemas, LazyTabs } from '../frame/lazy.tsx'
import { brokerPageUrl, pageUrl, queuePageUrl, tablePageUrl, topicPageUrl } from '../frame/router.ts'
import { Bytes, PageHead, PerSecond, SeverityMark } from '../parts/basics.tsx'
import { NoneVisible } from '../parts/none-visible.tsx'
import { ErrorList, ErrorMessage, Section } from '../parts/section.tsx'
import { CliCommand } from '../parts/shell.tsx'
import { Table } from '../parts/table.tsx'
import { FractionBar } from '../plots/small.tsx'
import { parseRecordPosition } from '../records/record-position.ts'
import { GroupList } from './group-list.tsx'

/** `kind` holds CSS classes: `num` aligns right, and `p2` and `p3` mark columns that narrow pages hide. */
const COLUMNS = [
  { name: 'Partition', kind: 'num' },
  { name: 'Leader', kind: 'num' },
  { name: 'Replicas' },
  { name: 'Start offset', kind: 'num p2' },
  { name: 'End offset', kind: 'num' },
  { name: 'Records', kind: 'num p2' },
  { name: <span class="sr">Records as a bar</span>, kind: 'p3' },
  { name: 'On disk', kind: 'num p3' },
  { name: 'Write rate', kind: 'num p3' },
]

const TABS = [
  ['', 'Records'],
  ['keys', 'Keys'],
  ['partitions', 'Partitions'],
  ['tiers', 'Tiered storage'],
  ['groups', 'Consumer groups'],
  ['schemas', 'Schemas'],
  ['settings', 'Settings'],
] as const

export function TopicPage({
  name,
  tab,
  item,
}: {
  readonly name: string
  readonly tab: string
  /** The path segment after the tab: a record position (`PARTITION@OFFSET`) or a partition number. */
  readonly item: string | null
}) {
  const source = useSource(`topic ${name}`, () => callApi('describeTopic', { topic: name }))
  const topic = source.data.value
  const error = source.error.value
  const activeTab = tab === 'records' ? '' : tab
  const tabs = TABS.filter(([path]) => path !== 'tiers' || topic?.remoteBytes !== undefined)
  return (
    <>
      <PageHead title={name} breadcrumb={<a href={pageUrl(['topics'])}>Topics</a>}>
        {topic !== null && <TopicSummary topic={topic} />}
        <span class="grow" />
        {topic?.isInternal === false && mayDoOnTopic(topic, 'write') && (
          <button type="button" onClick={() => openProduceRecord(topic)}>
            Produce record…
          </button>
        )}
      </PageHead>
      {error !== null && topic === null ? (
        <MissingTopic name={name} error={error} />
      ) : (
        <>
          <nav class="tabs" aria-label="Topic">
            {tabs.map(([path, text]) => (
              <a
                key={path}
                href={path === '' ? topicPageUrl(name) : topicPageUrl(name, path)}
                aria-current={path === activeTab ? 'page' : undefined}
              >
                {text}
              </a>
            ))}
          </nav>
          <Tab name={name} tab={activeTab} item={item} topic={topic} />
        </>
      )}
    </>
  )
}

function openProduceRecord(topic: Topic): void {
  openDialog(`Produce a record to ${topic.name}`, () => (
    <LazySchemas>{({ ProduceRecord }) => <ProduceRecord topic={topic} />}</LazySchemas>
  ))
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

function Tab({
  name,
  tab,
  item,
  topic,
}: {
  readonly name: string
  readonly tab: string
  readonly item: string | null
  readonly topic: Topic | null
}) {
  switch (tab) {
    case '': {
      const position = item === null ? null : parseRecordPosition(item)
      if (item !== null && position === null) {
        return <p class="empty">Invalid record position {item}. Expected PARTITION@OFFSET, such as 7@48211907.</p>
      }
      return (
        <LazyRecords>
          {({ Records }) => (
            <Records topic={name} openPosition={position} partitionCount={topic?.partitionCount ?? null} />
          )}
        </LazyRecords>
      )
    }
    case 'keys':
      return <LazyTabs>{({ TopicKeys }) => <TopicKeys topic={name} topicInfo={topic} />}</LazyTabs>
    case 'partitions':
      return item === null ? (
        <Partitions topic={name} topicInfo={topic} />
      ) : (
        <Lazy>{({ PartitionPage }) => <PartitionPage topic={name} partition={Number(item)} topicInfo={topic} />}</Lazy>
      )
    case 'tiers':
      return <LazyTabs>{({ TopicTiers }) => <TopicTiers topic={name} />}</LazyTabs>
    case 'groups':
      return <TopicGroups topic={name} />
    case 'schemas':
      return <LazySchemas>{({ TopicSubjects }) => <TopicSubjects topic={name} />}</LazySchemas>
    case 'settings':
      return <LazyTabs>{({ TopicSettings }) => <TopicSettings topic={name} topicInfo={topic} />}</LazyTabs>
    default:
      return <p class="empty">There is no such page.</p>
  }
}

function TopicGroups({ topic }: { readonly topic: string }) {
  const source = useSource(`topic groups ${topic}`, () => callApi('listTopicGroups', { topic }))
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
  return (
    <div class="empty">
      <p>No consumer group has read this topic yet. Start one with:</p>
      <CliCommand words={['consume', [topic], '--group', 'NAME']} />
    </div>
  )
}

/** The partitions of a topic: leaders, replicas, and which are under-replicated. */
function Partitions({ topic, topicInfo }: { readonly topic: string; readonly topicInfo: Topic | null }) {
  const source = useSource(`partitions ${topic}`, () => callApi('listPartitions', { topic }))
  return (
    <Section source={source} rows={6}>
      {({ partitions }) => {
        const largestCount = Math.max(1, ...partitions.map((each) => estimatedRecordCount(each) ?? 0))
        return (
          <>
            <HealthNotice partitions={partitions} />
            <Table label={`Partitions of ${topic}`} columns={COLUMNS}>
              {partitions.map((each) => (
                <PartitionRow key={each.partition} topic={topic} partition={each} largestCount={largestCount} />
              ))}
            </Table>
            {topicInfo !== null && <Buttons topic={topicInfo} />}
          </>
        )
      }}
    </Section>
  )
}

function Buttons({ topic }: { readonly topic: Topic }) {
  return (
    <p class="buttons">
      {mayDoOnTopic(topic, 'alter') && (
        <button type="button" onClick={() => openAddPartitions(topic)}>
          Add partitions…
        </button>
      )}
      {mayAlterCluster() && (
        <button type="button" onClick={() => openChangeReplicationFactor(topic)}>
          Change replication factor…
        </button>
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
      {causingBrokerIds.map((id, index) => (
        <span key={id}>
          {index > 0 && ' and '}
          <a href={brokerPageUrl(id)}>broker {id}</a>
        </span>
      ))}
      {causingBrokerIds.length > 0 && ` ${causingBrokerIds.length === 1 ? 'is' : 'are'} unreachable`}.
    </p>
  )
}

function PartitionRow({
  topic,
  partition: each,
  largestCount,
}: {
  readonly topic: string
  readonly partition: Partition
  readonly largestCount: number
}) {
  const { partition, leaderId, replicas, problems, targetReplicas } = each
  const count = estimatedRecordCount(each)
  const inSyncCount = replicas.filter(({ isCaughtUp, isLive }) => isCaughtUp && isLive).length
  const tone = problems.includes('leaderless')
    ? 'bad'
    : problems.includes('damaged') || problems.includes('disk-full')
      ? 'warn'
      : ''
  return (
    <tr class={tone}>
      <td class="num">
        <a href={topicPageUrl(topic, 'partitions', partition)}>{partition}</a>
      </td>
      <td class="num">{leaderId ?? UNKNOWN}</td>
      <td>
        {replicas.map(({ brokerId, isLive }, index) => (
          <span key={brokerId}>
            {index > 0 && ', '}
            <span class={isLive ? '' : 'gone'}>{brokerId}</span>
          </span>
        ))}
        {inSyncCount < replicas.length && (
          <span class="dim p2">
            {'  '}
            {inSyncCount} of {replicas.length} in sync
          </span>
        )}
        {targetReplicas !== null && targetReplicas.length > 0 && (
          <span class="dim p2">
            {'  '}moving to {targetReplicas.join(', ')}
          </span>
        )}
      </td>
      <td class="num p2">{integerOrUnknown(each.logStartOffset)}</td>
      <td class="num">{integerOrUnknown(each.endOffset)}</td>
      <td class="num p2">{integerOrUnknown(count)}</td>
      <td class="p3">{count !== null && <FractionBar fraction={count / largestCount} />}</td>
      <td class="num p3">
        <Bytes value={each.logBytes} />
      </td>
      <td class="num p3">
        <PerSecond value={each.recordsInPerSecond} />
      </td>
    </tr>
  )
}

function MissingTopic({ name, error }: { readonly name: string; readonly error: ApiError }) {
  const { data } = useSource('deleted topics', () => callApi('listDeletedTopics', {}))
  const deleted = data.value?.topics.find((each) => each.name === name)
  if (deleted === undefined || error.code !== 'UNKNOWN_TOPIC_OR_PARTITION') return <ErrorMessage error={error} />
  return (
    <p class="sum">
      This topic was deleted, and its records can still be brought back.{' '}
      {allowsChanges() && deleted.rights.includes('delete') && (
        <button type="button" onClick={() => openUndeleteTopic(deleted)}>
          Undelete…
        </button>
      )}
    </p>
  )
}
