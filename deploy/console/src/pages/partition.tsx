/** The page of a partition and its Raft group: leader history, replica progress and the committed offset. */
import type { PartitionDetails, Replica, Topic } from '@stratalog/proto/http-api'
import { applyAtOnce } from '../actions/change-failure.tsx'
import { openDeleteRecords, openMove, openTransfer } from '../actions/partition-actions.tsx'
import { callApi } from '../api/client.ts'
import { mayAlterCluster, mayDoOnTopic } from '../api/session.ts'
import { useSource } from '../api/source.ts'
import { counted, integerOrUnknown } from '../format/numbers.ts'
import { brokerPageUrl, topicPageUrl } from '../frame/router.ts'
import { SectionHead, Time } from '../parts/basics.tsx'
import { Section } from '../parts/section.tsx'
import { Table } from '../parts/table.tsx'
import { LeaderHistory, ReplicaEnds, Segments } from '../plots/log-plots.tsx'

/** `kind` holds CSS classes: `num` formats a column of numbers, and `p2` and `p3` hide a column on narrow screens. */
const COLUMNS = [
  { name: 'Broker' },
  { name: 'Role' },
  { name: 'End offset', kind: 'num' },
  { name: 'On disk to', kind: 'num p2' },
  { name: 'Lag', kind: 'num' },
  { name: 'Generation', kind: 'num p3' },
]

interface PartitionProps {
  readonly topic: string
  readonly details: PartitionDetails
}

export function PartitionPage({
  topic,
  partition,
  topicInfo,
}: {
  readonly topic: string
  readonly partition: number
  readonly topicInfo: Topic | null
}) {
  const source = useSource(`partition ${topic} ${partition}`, () => callApi('describePartition', { topic, partition }))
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

function Details({ topic, details: response, topicInfo }: PartitionProps & { readonly topicInfo: Topic | null }) {
  const details = { ...response, replicas: sortReplicas(response.replicas) }
  const { leaders, segments, segmentCount } = details
  return (
    <>
      <PartitionStatus details={details} />
      <TiersNote details={details} />
      <SectionHead title="Replicas" />
      <ReplicaEnds details={details} />
      <ReplicaTable details={details} />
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
}: {
  readonly details: PartitionDetails
}) {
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
          {sinceAtMs !== null && (
            <>
              {' '}
              since <Time atMs={sinceAtMs} />
            </>
          )}
          .{' '}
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

function ReplicaTable({
  details: { replicas, standbys = [], flushedEndOffsets },
}: {
  readonly details: PartitionDetails
}) {
  const rows = [...replicas, ...standbys.map((replica) => ({ ...replica, role: 'standby' }))]
  return (
    <Table label="Replicas" columns={COLUMNS}>
      {rows.map(({ brokerId, role, isLive, logEndOffset, lagOffsets, generation }) => (
        <tr key={brokerId} class={isLive ? '' : 'warn'}>
          <td>
            <a href={brokerPageUrl(brokerId)}>{brokerId}</a>
          </td>
          <td>
            {role}
            {!isLive && <span class="p2">, unreachable</span>}
          </td>
          <td class="num">{integerOrUnknown(logEndOffset)}</td>
          <td class="num p2">{integerOrUnknown(flushedEndOffsets[brokerId])}</td>
          <td class="num">{integerOrUnknown(lagOffsets)}</td>
          <td class="num p3">{generation}</td>
        </tr>
      ))}
    </Table>
  )
}

function Buttons({ topic, details, topicInfo }: PartitionProps & { readonly topicInfo: Topic | null }) {
  const { partition, targetReplicas, replicas } = details
  const isMoving = targetReplicas !== null
  const cancelMove = (): Promise<void> => applyAtOnce('Cancel the move', callApi('cancelMove', { topic, partition }))
  return (
    <p class="buttons">
      {mayAlterCluster() && replicas.length > 1 && (
        <button type="button" onClick={() => openTransfer({ topic, details })}>
          Transfer leadership…
        </button>
      )}
      {mayAlterCluster() &&
        (isMoving ? (
          <button type="button" onClick={cancelMove}>
            Cancel the move
          </button>
        ) : (
          <button type="button" onClick={() => openMove({ topic, details })}>
            Move replicas…
          </button>
        ))}
      {mayDoOnTopic(topicInfo, 'delete') && (
        <button type="button" class="danger" onClick={() => openDeleteRecords({ topic, details })}>
          Delete records…
        </button>
      )}
    </p>
  )
}
