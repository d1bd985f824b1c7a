/** Dialogs that reset a consumer group's offsets and delete a group. */
import type { GroupDetails, OffsetChange, ResetRequest, Stall } from '@stratalog/proto/http-api'
import { useState } from 'preact/hooks'
import { callApi } from '../api/client.ts'
import { currentTime } from '../api/connection.ts'
import { counted, signed, UNKNOWN, wholeOr } from '../format/numbers.ts'
import { dateTime, parseTime } from '../format/times.ts'
import { closeDialog, openDialog } from '../frame/dialog.tsx'
import { zone } from '../frame/preferences.ts'
import { go, to } from '../frame/router.ts'
import { sentence } from '../parts/section.tsx'
import { Table } from '../parts/table.tsx'
import { Action, type Preview } from './action.tsx'

type ResetMode = 'skip' | 'time' | 'earliest' | 'latest' | 'group'

const SHOWN_CHANGES = 6
const COLUMNS = [
  { name: 'Topic', kind: 'p2' },
  { name: 'Partition', kind: 'num' },
  { name: 'Now', kind: 'num' },
  { name: 'Then', kind: 'num' },
  { name: 'Difference', kind: 'num' },
]

export function openResetOffsets(group: GroupDetails, first: ResetMode = 'time'): void {
  openDialog(`Reset offsets of ${group.group}`, () => <ResetOffsets group={group} first={first} />)
}

function ResetOffsets({
  group: { group, stalls },
  first,
}: {
  readonly group: GroupDetails
  readonly first: ResetMode
}) {
  const [position, setPosition] = useState<Position>({ way: first, time: '2 h ago', other: '' })
  const { way, time, other } = position
  const stall = stalls[0] ?? null
  const atMs = parseTime(time, currentTime(), zone.value)
  const targets: Readonly<Record<ResetMode, string>> = {
    skip: '+1',
    time: atMs === null ? time : new Date(atMs).toISOString(),
    earliest: 'earliest',
    latest: 'latest',
    group: `group:${other}`,
  }
  const skipped = way === 'skip' ? stall : null
  const request: ResetRequest = {
    to: targets[way],
    ...(skipped === null ? {} : { partitions: [{ topic: skipped.topic, partitions: [skipped.partition] }] }),
  }
  const preview = async (): Promise<Preview> => {
    if (way === 'time' && atMs === null) {
      return { text: 'Enter a time like 2 h ago, 03:07 or 2027-01-14 03:07.', isRefused: true }
    }
    if (way === 'group' && other === '') return { text: 'Name the group whose offsets to take.', isRefused: true }
    const { offsets } = await callApi('resetOffsets', { group, dryRun: true }, request)
    return previewOf(offsets, group)
  }
  const scope = skipped === null ? [] : ['--topic', `${skipped.topic}:${skipped.partition}`]
  return (
    <Action
      state={JSON.stringify(position)}
      preview={preview}
      words={['group', 'seek', group, '--to', request.to, ...scope]}
      button="Reset offsets"
      act={() => callApi('resetOffsets', { group }, request)}
    >
      <PositionForm position={position} onChange={setPosition} stall={stall} atMs={atMs} />
    </Action>
  )
}

interface Position {
  readonly way: ResetMode
  /** The time as the user typed it. */
  readonly time: string
  /** The group whose offsets to copy. */
  readonly other: string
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
  const { way, time, other } = position
  const choice = (value: ResetMode, text: string) => (
    <label class="option">
      <input
        type="radio"
        name="way"
        value={value}
        checked={way === value}
        onChange={() => onChange({ ...position, way: value })}
      />{' '}
      {text}
    </label>
  )
  return (
    <fieldset>
      <legend class="sr">New position</legend>
      {stall && choice('skip', `Skip one record on partition ${stall.partition} of ${stall.topic}`)}
      <div class="option">
        {choice('time', 'To a point in time:')}
        <input
          type="text"
          class="short"
          aria-label="Time, or how long ago"
          value={time}
          onInput={(event) => onChange({ ...position, way: 'time', time: event.currentTarget.value })}
        />
        {way === 'time' && atMs !== null && (
          <span class="dim num">
            {dateTime(atMs, zone.value).slice(0, 19)} {zone.value === 'UTC' ? 'UTC' : 'local time'}
          </span>
        )}
      </div>
      {choice('earliest', 'To the earliest record')}
      {choice('latest', 'To the end of the log')}
      <div class="option">
        {choice('group', 'To the offsets of another group:')}
        <input
          type="text"
          class="short"
          aria-label="Other group"
          value={other}
          onInput={(event) => onChange({ ...position, way: 'group', other: event.currentTarget.value })}
        />
      </div>
    </fieldset>
  )
}

/** Summarizes how many records will be reread or skipped, followed by the offsets per partition. */
function previewOf(offsets: readonly OffsetChange[], group: string): Preview {
  const failed = offsets.find(({ error }) => error !== undefined)?.error
  if (failed !== undefined)
    return { text: `${sentence(failed.message)} ${sentence(failed.hint)}`, tone: 'bad', isRefused: true }
  const steps = offsets.map(({ fromOffset, toOffset }) =>
    fromOffset === null || toOffset === null ? 0 : toOffset - fromOffset,
  )
  const again = -steps.filter((step) => step < 0).reduce((sum, step) => sum + step, 0)
  const skipped = steps.filter((step) => step > 0).reduce((sum, step) => sum + step, 0)
  const words = [
    again > 0 && `${counted(again, 'record')} ${again === 1 ? 'is' : 'are'} read again`,
    skipped > 0 && `${counted(skipped, 'record')} ${skipped === 1 ? 'is' : 'are'} skipped`,
  ].filter((each) => each !== false)
  return {
    text: words.length === 0 ? 'No offset changes.' : `${words.join(', ')}.`,
    tone: skipped > 0 ? 'bad' : null,
    isRefused: offsets.every(({ fromOffset, toOffset }) => fromOffset === toOffset),
    confirm: group,
    details: offsets.length > 0 && <OffsetChanges offsets={offsets} />,
  }
}

function OffsetChanges({ offsets }: { readonly offsets: readonly OffsetChange[] }) {
  return (
    <>
      <Table label="Offsets before and after" columns={COLUMNS}>
        {offsets.slice(0, SHOWN_CHANGES).map(({ topic, partition, fromOffset, toOffset }) => (
          <tr key={`${topic} ${partition}`}>
            <td class="p2">{topic}</td>
            <td class="num">{partition}</td>
            <td class="num">{wholeOr(fromOffset)}</td>
            <td class="num">{wholeOr(toOffset)}</td>
            <td class="num">{fromOffset === null || toOffset === null ? UNKNOWN : signed(toOffset - fromOffset)}</td>
          </tr>
        ))}
      </Table>
      {offsets.length > SHOWN_CHANGES && (
        <p class="dim">and {counted(offsets.length - SHOWN_CHANGES, 'more partition', 'more partitions')}</p>
      )}
    </>
  )
}

export function openDeleteGroup({ group, members, queues }: GroupDetails): void {
  const loss = queues.length > 0 ? 'which jobs the group has finished, and its controls' : 'the committed offsets'
  const preview = async (): Promise<Preview> =>
    members.length > 0
      ? { text: `The group has ${counted(members.length, 'member')}. Stop them first.`, tone: 'warn', isRefused: true }
      : { text: `Deletes ${loss}. This cannot be undone.`, tone: 'bad', confirm: group }
  openDialog(`Delete group ${group}`, () => (
    <Action
      state=""
      preview={preview}
      words={['group', 'delete', group]}
      button="Delete group"
      act={async () => {
        await callApi('deleteGroup', { group })
        closeDialog()
        go(to(['groups']))
      }}
    />
  ))
}
