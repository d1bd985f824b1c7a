/** The partitions of a topic: leaders, replicas, and which are under-replicated. */
import type { Partition, Topic } from '@stratalog/proto/http-api'
import { openAddPartitions, openChangeReplicationFactor } from '../actions/topic-actions.tsx'
import { callApi } from '../api/client.ts'
import { useCluster } from '../api/cluster.ts'
import { mayAlterCluster, mayDoOnTopic } from '../api/session.ts'
import { useSource } from '../api/source.ts'
import { counted, integerOrUnknown, UNKNOWN } from '../format/numbers.ts'
import { brokerPageUrl, topicPageUrl } from '../frame/router.ts'
import { Bytes, PerSecond, SeverityMark } from '../parts/basics.tsx'
import { Section } from '../parts/section.tsx'
import { Table } from '../parts/table.tsx'
import { FractionBar } from '../plots/small.tsx'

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

export function Partitions({ topic, topicInfo }: { readonly topic: string; readonly topicInfo: Topic | null }) {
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
  const leaderlessCount = partitions.filter(({ problems }) => problems.includes('leaderless')).length
  const underReplicated = partitions.filter(({ problems }) => problems.includes('under-replicated'))
  const causingBrokerIds = [...unreachableIds].filter((id) =>
    underReplicated.some(({ replicas }) => replicas.some(({ brokerId }) => brokerId === id)),
  )
  if (leaderlessCount === 0 && underReplicated.length === 0) return null
  return (
    <p class="note">
      <SeverityMark tone={leaderlessCount > 0 ? 'bad' : 'warn'} />
      {leaderlessCount > 0
        ? `${leaderlessCount} of ${counted(partitions.length, 'partition')} cannot be written or read`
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
