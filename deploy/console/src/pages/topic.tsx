/** The page of a topic: a summary, and tabs for its records, keys, partitions, consumer groups, schemas and settings. */

import { formatDuration } from '@stratalog/proto/duration'
import type { Topic } from '@stratalog/proto/http-api'
import { callApi } from '../api/client.ts'
import { mayDoOnTopic, seesAllGroups } from '../api/session.ts'
import { useSource } from '../api/source.ts'
import { bytesText, counted, perSecond } from '../format/numbers.ts'
import { replicasText } from '../format/replicas.ts'
import { openDialog } from '../frame/dialog.tsx'
import { Lazy, LazyRecords, LazySchemas, LazyTabs } from '../frame/lazy.tsx'
import { pageUrl, queuePageUrl, tablePageUrl, topicPageUrl } from '../frame/router.ts'
import { PageHead } from '../parts/basics.tsx'
import { NoneVisible } from '../parts/none-visible.tsx'
import { ErrorList, ErrorMessage, Section } from '../parts/section.tsx'
import { CliCommand } from '../parts/shell.tsx'
import { parseRecordPosition } from '../records/record-position.ts'
import { GroupList } from './group-list.tsx'
import { Partitions } from './partitions.tsx'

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
        <ErrorMessage error={error} />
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
      <CliCommand words={['consume', topic, '--group', 'NAME']} />
    </div>
  )
}
