/** Dialogs that reset a consumer group's offsets and delete a group. */
import type { GroupDetails, OffsetChange, ResetRequest, Stall } from '@stratalog/proto/http-api'
import { useState } from 'preact/hooks'
import { callApi } from '../api/client.ts'
import { currentTime } from '../api/connection.ts'
import { counted, integerOrUnknown, signed, UNKNOWN } from '../format/numbers.ts'
import { dateTime, parseTime } from '../format/times.ts'
import { closeDialog, openDialog } from '../frame/dialog.tsx'
import { zone } from '../frame/preferences.ts'
import { navigate, pageUrl } from '../frame/router.ts'
import { toSentence } from '../parts/section.tsx'
import { Table } from '../parts/table.tsx'
import { Action, type Preview } from './action.tsx'

type ResetMode = 'skip' | 'time' | 'earliest' | 'latest' | 'group'

const SHOWN_CHANGES_MAX = 6
const COLUMNS = [
  { name: 'Topic', kind: 'p2' },
  { name: 'Partition', kind: 'num' },
  { name: 'Now', kind: 'num' },
  { name: 'Then', kind: 'num' },
  { name: 'Difference', kind: 'num' },
]

export function openResetOffsets(group: GroupDetails, initialMode: ResetMode = 'time'): void {
  openDialog(`Reset offsets of ${group.group}`, () => <ResetOffsets group={group} initialMode={initialMode} />)
}

function ResetOffsets({
  group: { group, stalls },
  initialMode,
}: {
  readonly group: GroupDetails
  readonly initialMode: ResetMode
}) {
  const [position, setPosition] = useState<Position>({ mode: initialMode, time: '2 h ago', otherGroup: '' })
  const { mode, time, otherGroup } = position
  // A stall is a record that a member has been processing for a long time. The mode `skip` skips that record.
  const stall = stalls[0] ?? null
  const atMs = parseTime(time, currentTime(), zone.value)
  const targets: Readonly<Record<ResetMode, string>> = {
    skip: '+1',
    time: atMs === null ? time : new Date(atMs).toISOString(),
    earliest: 'earliest',
    latest: 'latest',
    group: `group:${otherGroup}`,
  }
  const skippedStall = mode === 'skip' ? stall : null
  const request: ResetRequest = {
    to: targets[mode],
    ...(skippedStall === null
      ? {}
      : { partitions: [{ topic: skippedStall.topic, partitions: [skippedStall.partition] }] }),
  }
  const preview = async (): Promise<Preview> => {
    if (mode === 'time' && atMs === null) {
      return { text: 'Enter a time like 2 h ago, 03:07 or 2027-01-14 03:07.', isSubmitDisabled: true }
    }
    if (mode === 'group' && otherGroup === '')
      return { text: 'Enter the group whose offsets to copy.', isSubmitDisabled: true }
    const { offsets } = await callApi('resetOffsets', { group, dryRun: true }, request)
    return previewOf(offsets, group)
  }
  const topicArgs = skippedStall === null ? [] : ['--topic', `${skippedStall.topic}:${skippedStall.partition}`]
  return (
    <Action
      previewKey={JSON.stringify(position)}
      preview={preview}
      cliArgs={['group', 'seek', [group], '--to', request.to, ...topicArgs]}
      submitLabel="Reset offsets"
      onSubmit={() => callApi('resetOffsets', { group }, request)}
    >
      <PositionForm position={position} onChange={setPosition} stall={stall} atMs={atMs} />
    </Action>
  )
}

interface Position {
  readonly mode: ResetMode
  /** The time as the user typed it. */
  readonly time: string
  /** The group whose offsets to copy. */
  readonly otherGroup: string
}

function PositionForm({
  position,
  onChange,
  stall,
  atMs,
}: {
  readonly position: Position
  readonly onChange: (position: Position) => void
  readonly stall: Stall | null
  /** The parsed time. */
  readonly atMs: number | null
}) {
  const { mode, time, otherGroup } = position
  const radioOption = (value: ResetMode, text: string) => (
    <label class="option">
      <input
        type="radio"
        name="way"
        value={value}
        checked={mode === value}
        onChange={() => onChange({ ...position, mode: value })}
      />{' '}
      {text}
    </label>
  )
  return (
    <fieldset>
      <legend class="sr">New position</legend>
      {stall && radioOption('skip', `Skip one record on partition ${stall.partition} of ${stall.topic}`)}
      <div class="option">
        {radioOption('time', 'To a point in time:')}
        <input
          type="text"
          class="short"
          aria-label="Time, or how long ago"
          value={time}
          onInput={(event) => onChange({ ...position, mode: 'time', time: event.currentTarget.value })}
        />
        {mode === 'time' && atMs !== null && (
          <span class="dim num">
            {dateTime(atMs, zone.value).slice(0, 19)} {zone.value === 'UTC' ? 'UTC' : 'local time'}
          </span>
        )}
      </div>
      {radioOption('earliest', 'To the earliest record')}
      {radioOption('latest', 'To the end of the log')}
      <div class="option">
        {radioOption('group', 'To the offsets of another group:')}
        <input
          type="text"
          class="short"
          aria-label="Other group"
          value={otherGroup}
          onInput={(event) => onChange({ ...position, mode: 'group', otherGroup: event.currentTarget.value })}
        />
      </div>
    </fieldset>
  )
}

/** Summarizes how many records will be reread or skipped, followed by the offsets per partition. */
function previewOf(offsets: readonly OffsetChange[], group: string): Preview {
  const failed = offsets.find(({ error }) => error !== undefined)?.error
  if (failed !== undefined)
    return { text: `${toSentence(failed.message)} ${toSentence(failed.hint)}`, tone: 'bad', isSubmitDisabled: true }
  const offsetDeltas = offsets.map(({ fromOffset, toOffset }) =>
    fromOffset === null || toOffset === null ? 0 : toOffset - fromOffset,
  )
  const rereadCount = -offsetDeltas.filter((delta) => delta < 0).reduce((sum, delta) => sum + delta, 0)
  const skippedCount = offsetDeltas.filter((delta) => delta > 0).reduce((sum, delta) => sum + delta, 0)
  const phrases = [
    rereadCount > 0 && `${counted(rereadCount, 'record')} ${rereadCount === 1 ? 'is' : 'are'} read again`,
    skippedCount > 0 && `${counted(skippedCount, 'record')} ${skippedCount === 1 ? 'is' : 'are'} skipped`,
  ].filter((each) => each !== false)
  return {
    text: phrases.length === 0 ? 'No offset changes.' : `${phrases.join(', ')}.`,
    tone: skippedCount > 0 ? 'bad' : null,
    isSubmitDisabled: offsets.every(({ fromOffset, toOffset }) => fromOffset === toOffset),
    confirm: group,
    details: offsets.length > 0 && <OffsetChanges offsets={offsets} />,
  }
}

function OffsetChanges({ offsets }: { readonly offsets: readonly OffsetChange[] }) {
  return (
    <>
      <Table label="Offsets before and after" columns={COLUMNS}>
        {offsets.slice(0, SHOWN_CHANGES_MAX).map(({ topic, partition, fromOffset, toOffset }) => (
          <tr key={`${topic} ${partition}`}>
            <td class="p2">{topic}</td>
            <td class="num">{partition}</td>
            <td class="num">{integerOrUnknown(fromOffset)}</td>
            <td class="num">{integerOrUnknown(toOffset)}</td>
            <td class="num">{fromOffset === null || toOffset === null ? UNKNOWN : signed(toOffset - fromOffset)}</td>
          </tr>
        ))}
      </Table>
      {offsets.length > SHOWN_CHANGES_MAX && (
        <p class="dim">and {counted(offsets.length - SHOWN_CHANGES_MAX, 'more partition', 'more partitions')}</p>
      )}
    </>
  )
}

export function openDeleteGroup({ group, members, queues }: GroupDetails): void {
  const loss = queues.length > 0 ? 'which jobs the group has finished, and its controls' : 'the committed offsets'
  const preview = async (): Promise<Preview> =>
    members.length > 0
      ? {
          text: `The group has ${counted(members.length, 'member')}. Stop them first.`,
          tone: 'warn',
          isSubmitDisabled: true,
        }
      : { text: `Deletes ${loss}. This cannot be undone.`, tone: 'bad', confirm: group }
  openDialog(`Delete group ${group}`, () => (
    <Action
      previewKey=""
      preview={preview}
      cliArgs={['group', 'delete', [group]]}
      submitLabel="Delete group"
      onSubmit={async () => {
        await callApi('deleteGroup', { group })
        closeDialog()
        navigate(pageUrl(['groups']))
      }}
    />
  ))
}
