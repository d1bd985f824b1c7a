/** The page of a partition and its Raft group: leader history, replica progress and the committed offset. */
import type { Replica } from '@stratalog/proto/http-api'
import { applyAtOnce } from '../actions/change-failure.tsx'
import { openPartitionAction, type PartitionProps } from '../actions/partition-actions.tsx'
import { callApi } from '../api/client.ts'
import { mayDo, mayDoOnTopic } from '../api/session.ts'
import { useApi } from '../api/source.ts'
import { counted, integerOrUnknown } from '../format/numbers.ts'
import { brokerPageUrl, topicPageUrl } from '../frame/router.ts'
import { SectionHead, Since } from '../parts/basics.tsx'
import { Button } from '../parts/controls.tsx'
import { Section } from '../parts/section.tsx'
import { column, ReplicaTable, type TableColumn } from '../parts/table.tsx'
import { LeaderHistory, ReplicaEnds, Segments } from '../plots/log-plots.tsx'
import type { TopicTabProps } from './topic-tab.ts'

export function PartitionPage({ topic, partition, topicInfo }: TopicTabProps & { readonly partition: number }) {
  const source = useApi('describePartition', { topic, partition })
  const lastPartition = (topicInfo?.partitionCount ?? partition + 1) - 1
  return (
    <>
      <h2 class="part">
        Partition {partition}
        <span class="pager">
          {partition > 0 && <a href={topicPageUrl(topic, 'partitions', partition - 1)}>← {partition - 1}</a>}
          {partition < lastPartition && (
            <a href={topicPageUrl(topic, 'partitions', partition + 1)}>{partition + 1} →</a>
          )}
        </span>
      </h2>
      <Section source={source} rows={10}>
        {(details) => <Details topic={topic} details={details} topicInfo={topicInfo} />}
      </Section>
    </>
  )
}

/** Sorts the leader first and unavailable replicas last. */
function sortReplicas(replicas: readonly Replica[]): Replica[] {
  const rank = ({ role, isLive }: Replica): number => (role === 'leader' ? 0 : isLive ? 1 : 2)
  return replicas.toSorted((a, b) => rank(a) - rank(b))
}

function Details({ topic, details: response, topicInfo }: PartitionProps & TopicTabProps) {
  const details = { ...response, replicas: sortReplicas(response.replicas) }
  const { leaders, segments, segmentCount } = details
  return (
    <>
      <PartitionStatus details={details} />
      <TiersNote details={details} />
      <SectionHead title="Replicas" />
      <ReplicaEnds details={details} />
      <Replicas details={details} />
      {leaders.length > 0 && (
        <>
          <SectionHead title="Leaders so far" />
          <LeaderHistory leaders={leaders} />
        </>
      )}
      {segments.length > 0 && (
        <>
          <SectionHead title="Segments">
            <span class="dim">
              {counted(segmentCount ?? segments.length, 'file')}
              {segmentCount !== null &&
                segmentCount > segments.length &&
                `, of which the newest ${segments.length} are shown`}
            </span>
          </SectionHead>
          <Segments segments={segments} />
        </>
      )}
      <Buttons topic={topic} details={response} topicInfo={topicInfo} />
    </>
  )
}

function PartitionStatus({
  details: { leaderId, leaders, replicas, targetReplicas },
}: Pick<PartitionProps, 'details'>) {
  const sinceAtMs = leaders.at(-1)?.sinceAtMs ?? null
  const inSync = replicas.filter(({ isCaughtUp, isLive }) => isCaughtUp && isLive)
  const inSyncCount = inSync.length
  const isVoter = ({ role }: Replica): boolean => role === 'leader' || role === 'voter'
  // A majority of the voters must be available.
  const toleratedFailureCount = inSync.filter(isVoter).length - (Math.floor(replicas.filter(isVoter).length / 2) + 1)
  const inSyncText =
    inSyncCount === replicas.length
      ? `${replicas.length === 1 ? 'The replica is' : `All ${replicas.length} replicas are`} in sync`
      : `${inSyncCount} of ${counted(replicas.length, 'replica')} ${inSyncCount === 1 ? 'is' : 'are'} in sync`
  return (
    <p class="sum">
      {leaderId === null ? (
        'It has no leader: it cannot be written or read. '
      ) : (
        <>
          Led by <a href={brokerPageUrl(leaderId)}>broker {leaderId}</a>
          <Since atMs={sinceAtMs} />.{' '}
        </>
      )}
      {replicas.some(({ role }) => role === 'unknown') ? 'The state of its replicas is unknown.' : inSyncText}
      {leaderId !== null &&
        (toleratedFailureCount > 0
          ? `: ${toleratedFailureCount === 1 ? 'any one' : `any ${toleratedFailureCount}`} can fail.`
          : ': it accepts writes, but one more failure stops it.')}
      {targetReplicas !== null && ` It is being moved to brokers ${targetReplicas.join(', ')}.`}
    </p>
  )
}

function TiersNote({ details: { logStartOffset, tiers } }: Pick<PartitionProps, 'details'>) {
  if (tiers === undefined || tiers.localStartOffset <= (logStartOffset ?? 0)) return null
  return <p class="sum">Offsets below {integerOrUnknown(tiers.localStartOffset)} are only in the bucket.</p>
}

function Replicas({ details: { replicas, standbys = [], flushedEndOffsets } }: Pick<PartitionProps, 'details'>) {
  const columns: readonly TableColumn<Replica>[] = [
    column('Broker', '', ({ brokerId }) => <a href={brokerPageUrl(brokerId)}>{brokerId}</a>),
    column('Role', '', (replica) => (
      <>
        {standbys.includes(replica) ? 'standby' : replica.role}
        {!replica.isLive && <span class="p2">, unreachable</span>}
      </>
    )),
    column('End offset', 'num', ({ logEndOffset }) => integerOrUnknown(logEndOffset)),
    column('On disk to', 'num p2', ({ brokerId }) => integerOrUnknown(flushedEndOffsets[brokerId])),
    column('Lag', 'num', ({ lagOffsets }) => integerOrUnknown(lagOffsets)),
    column('Generation', 'num p3', ({ generation }) => generation),
  ]
  return <ReplicaTable label="Replicas" columns={columns} items={[...replicas, ...standbys]} />
}

function Buttons({ topic, details, topicInfo }: PartitionProps & TopicTabProps) {
  const { partition, targetReplicas, replicas } = details
  const isMoving = targetReplicas !== null
  const button = (action: Parameters<typeof openPartitionAction>[0], className?: string) => (
    <Button text={`${action}…`} class={className} onClick={() => openPartitionAction(action, { topic, details })} />
  )
  const cancelMove = (): Promise<void> => applyAtOnce('Cancel the move', callApi('cancelMove', { topic, partition }))
  return (
    <p class="buttons">
      {mayDo('alter-cluster') && replicas.length > 1 && button('Transfer leadership')}
      {mayDo('alter-cluster') &&
        (isMoving ? <Button text="Cancel the move" onClick={cancelMove} /> : button('Move replicas'))}
      {mayDoOnTopic(topicInfo, 'delete') && button('Delete records', 'danger')}
    </p>
  )
}
