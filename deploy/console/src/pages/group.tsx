/** The page of a consumer group. It shows the members, their partitions, and any partitions that are stuck. */
import { formatDuration } from '@stratalog/proto/duration'
import type { GroupDetails, GroupMember, GroupPartition, History, Stall } from '@stratalog/proto/http-api'
import { openDeleteGroup, openResetOffsets, openSkip } from '../actions/group-actions.tsx'
import { allowsChanges } from '../api/session.ts'
import { useApi } from '../api/source.ts'
import { counted, integerOrUnknown, integerText, shortCount, UNKNOWN } from '../format/numbers.ts'
import { pageUrl, queuePageUrl, recordPageUrl, topicPageUrl } from '../frame/router.ts'
import { Age, Duration, joined, PageHead, SectionHead, StatusMessage, Time } from '../parts/basics.tsx'
import { Button, QuietButton } from '../parts/controls.tsx'
import { Section, toSentence } from '../parts/section.tsx'
import { Cells, column, hidden, type TableColumn, TableFrame } from '../parts/table.tsx'
import { hasValues } from '../plots/scale.ts'
import { TimePlot, useHistory } from '../plots/time-plot.tsx'
import { ProblemItem } from './problems.tsx'

const TOPIC_COLUMN = column<GroupPartition>('Topic', 'p3', ({ topic }) => <a href={topicPageUrl(topic)}>{topic}</a>)
const COLUMNS: readonly TableColumn<GroupPartition>[] = [
  column('Partition', 'num', ({ topic, partition }) => (
    <a href={topicPageUrl(topic, 'partitions', partition)}>{partition}</a>
  )),
  column('Committed offset', 'num', ({ topic, partition, committedOffset, endOffset }) => {
    if (committedOffset === null || committedOffset >= (endOffset ?? 0)) return integerOrUnknown(committedOffset)
    return <a href={recordPageUrl(topic, partition, committedOffset)}>{integerText(committedOffset)}</a>
  }),
  column('End offset', 'num p2', ({ endOffset }) => integerOrUnknown(endOffset)),
  column('Lag', 'num', ({ lagRecords }) => integerOrUnknown(lagRecords)),
  column('Time lag', 'num p2', ({ lagMs }) => <Duration ms={lagMs} />),
  column('Last commit', 'num p2', ({ committedAtMs }) =>
    committedAtMs === null ? UNKNOWN : [<Age atMs={committedAtMs} />, ' ago'],
  ),
]

export function GroupPage({ group }: { readonly group: string }) {
  const source = useApi('describeGroup', { group })
  const history = useHistory({ group, minutes: 60 })
  const details = source.data.value
  return (
    <>
      <PageHead title={group} breadcrumb={<a href={pageUrl(['groups'])}>Consumer groups</a>}>
        <span class="grow" />
        {details !== null && allowsChanges() && (
          <>
            {details.queues.length === 0 && mayMove(details) && (
              <>
                <Button text="Skip by position…" onClick={() => openSkip(group, null)} />
                <Button text="Reset offsets…" onClick={() => openResetOffsets(group)} />
              </>
            )}
            {details.members.length + details.workerCount === 0 && details.rights.includes('delete') && (
              <Button text="Delete…" class="danger" onClick={() => openDeleteGroup(details)} />
            )}
          </>
        )}
      </PageHead>
      <Section source={source} rows={10}>
        {(data) => (
          <>
            {data.queues.length > 0 ? (
              <QueueLinks details={data} />
            ) : (
              <GroupStatus details={data} isStale={source.isStale} />
            )}
            <LagPlot history={history.data.value} details={data} />
            {data.queues.length === 0 && <Assignment details={data} />}
          </>
        )}
      </Section>
    </>
  )
}

function mayMove({ rights }: GroupDetails): boolean {
  return allowsChanges() && rights.includes('read')
}

/** Links to the queues of a queue group. Such a group has workers and jobs, which the queue pages show. */
function QueueLinks({ details: { group, queues, workerCount } }: { readonly details: GroupDetails }) {
  return (
    <StatusMessage>
      A queue group with {counted(workerCount, 'connected worker')}. Its jobs, dead letters and controls are in{' '}
      {joined(queues.map((queue) => <a href={queuePageUrl(queue, group)}>queue {queue}</a>))}.
    </StatusMessage>
  )
}

function GroupStatus({ details, isStale }: { readonly details: GroupDetails; readonly isStale: boolean }) {
  const { stalls, members, partitions, reasons, state } = details
  if (stalls.length > 0) {
    return (
      <ol class="problems">
        {stalls.map((stall) => (
          <StallItem key={`${stall.topic} ${stall.partition} ${stall.cause}`} stall={stall} details={details} />
        ))}
      </ol>
    )
  }
  const topicCount = new Set(partitions.map(({ topic }) => topic)).size
  const scope = `${counted(partitions.length, 'partition')} of ${counted(topicCount, 'topic')}`
  return (
    <>
      {members.length === 0 ? (
        <StatusMessage tone="warn">
          No members, so nothing is being read. Committed offsets are kept for now.
        </StatusMessage>
      ) : (
        <p class="sum">
          {counted(members.length, 'member')}, {scope}
          {reasons.length === 0 && !isStale && (state === 'stable' ? ': none is stuck.' : ': rebalancing.')}
        </p>
      )}
      {members.length > 0 &&
        reasons.map((reason) => (
          <StatusMessage key={reason} tone="warn">
            {toSentence(reason)}
          </StatusMessage>
        ))}
    </>
  )
}

function StallItem({ stall, details }: { readonly stall: Stall; readonly details: GroupDetails }) {
  const { cause, isStuck, memberId, transaction, topic, partition, offset, sinceAtMs } = stall
  const name = nameOf(details.members.find((member) => member.memberId === memberId) ?? null, memberId)
  const links =
    transaction === undefined
      ? [
          <a href={recordPageUrl(topic, partition, offset)}>Open the record</a>,
          mayMove(details) && <QuietButton text="Skip it…" onClick={() => openSkip(details.group, stall)} />,
        ]
      : [<a href={pageUrl(['transactions', transaction])}>Open the transaction</a>]
  const subjects = {
    record: (
      <>
        <code>{name}</code> has been processing
      </>
    ),
    'no-progress': 'The group has members, but has stayed at',
    transaction: `The open transaction ${transaction} has held back the records from`,
  }
  const title = `${isStuck ? 'Stuck' : 'Slow'} on partition ${partition} of ${topic}`
  return (
    <ProblemItem tone={isStuck ? 'bad' : 'warn'} title={title} sinceAtMs={sinceAtMs} links={links}>
      <p>
        {subjects[cause]} offset <span class="num">{integerText(offset)}</span> since <Time atMs={sinceAtMs} />.{' '}
        {cause === 'record' && 'The usual cause is a record that the consumer cannot handle.'}
        {cause === 'no-progress' && 'A consumer probably cannot handle this record, or one after it.'}
      </p>
    </ProblemItem>
  )
}

function LagPlot({ history, details }: { readonly history: History | null; readonly details: GroupDetails }) {
  if (history === null || !hasValues(history.lagRecords)) return null
  const stall = details.stalls.find(({ isStuck }) => isStuck)
  return (
    <TimePlot
      title="Record lag, last hour"
      values={history.lagRecords}
      endAtMs={history.endAtMs}
      measure="count"
      formatValue={(value, isShort) => (isShort ? shortCount(value) : integerText(value))}
      height={132}
      isBad={stall !== undefined}
      showsTimeLabels
      events={stall === undefined ? [] : [{ atMs: stall.sinceAtMs, label: `stuck on partition ${stall.partition}` }]}
    />
  )
}

/**
 * Returns a member's display name. A static member is named by its instance id. Others are named by their client id
 * and, because client ids need not be unique, the start of their member id.
 */
function nameOf(member: GroupMember | null, memberId: string): string {
  return member?.instanceId || `${member?.clientId ?? ''} ${memberId.slice(0, 8)}`.trim()
}

function Assignment({ details }: { readonly details: GroupDetails }) {
  const { members, partitions } = details
  const owners: (GroupMember | null)[] = [...members, null]
  const topics = new Set(partitions.map(({ topic }) => topic))
  const columns: readonly TableColumn<GroupPartition>[] = [
    ...(topics.size > 1 ? [TOPIC_COLUMN] : []),
    ...COLUMNS,
    column(hidden('Skip'), 'num', (partition) => mayMove(details) && skipButton(details.group, partition)),
  ]
  if (partitions.length === 0 && members.length === 0) return null
  return (
    <>
      <SectionHead title="Assignment">
        {topics.size === 1 &&
          [...topics].map((topic) => (
            <a key={topic} href={topicPageUrl(topic)}>
              {topic}
            </a>
          ))}
      </SectionHead>
      <TableFrame label="Partitions by member" columns={[{ name: 'Member' }, ...columns]} className="owners">
        {owners.map((owner) => ownerRows(owner, details, columns))}
      </TableFrame>
    </>
  )
}

function ownerRows(owner: GroupMember | null, details: GroupDetails, columns: readonly TableColumn<GroupPartition>[]) {
  const partitions = details.partitions.filter(({ ownerMemberId }) => ownerMemberId === (owner?.memberId ?? null))
  if (partitions.length === 0 && owner === null) return null
  const head = (
    <th scope="rowgroup" rowSpan={Math.max(1, partitions.length)} class="owner">
      {owner === null ? (
        'unassigned'
      ) : (
        <>
          <code title={owner.memberId}>{nameOf(owner, owner.memberId)}</code>
          <span class="dim p2">{owner.address}</span>
          <span class="dim p2">heartbeat {formatDuration(owner.silentMs)} ago</span>
        </>
      )}
    </th>
  )
  if (partitions.length === 0) {
    return (
      <tr key={owner?.memberId} class="first">
        {head}
        <td colSpan={columns.length} class="dim">
          no partitions
        </td>
      </tr>
    )
  }
  return partitions.map((partition, index) => {
    const isStuck = details.stalls.some(
      (stall) => stall.isStuck && stall.topic === partition.topic && stall.partition === partition.partition,
    )
    return (
      <tr
        key={`${partition.topic} ${partition.partition}`}
        class={`${isStuck ? 'bad' : ''} ${index === 0 ? 'first' : ''}`}
      >
        {index === 0 && head}
        <Cells columns={columns} item={partition} />
      </tr>
    )
  })
}

function skipButton(group: string, { topic, partition, committedOffset, lagRecords }: GroupPartition) {
  if (!lagRecords) return null
  const skip = (): void => openSkip(group, { topic, partition, offset: committedOffset! })
  return <QuietButton text="Skip…" aria-label={`Skip a record of ${topic}-${partition}`} onClick={skip} />
}
