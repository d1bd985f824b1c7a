/** Dialogs that reset a consumer group's offsets and delete a group. */
import type { GroupDetails, OffsetChange, ResetRequest } from '@stratalog/proto/http-api'
import { useMemo, useState } from 'preact/hooks'
import { callApi } from '../api/client.ts'
import { currentTime } from '../api/connection.ts'
import { counted, integerOrUnknown, signed, UNKNOWN } from '../format/numbers.ts'
import { dateTime, parseTime } from '../format/times.ts'
import { closeDialog, openDialog } from '../frame/dialog.tsx'
import { zone } from '../frame/preferences.ts'
import { navigate, pageUrl } from '../frame/router.ts'
import { ShortInput } from '../parts/controls.tsx'
import { toSentence } from '../parts/section.tsx'
import { column, Table, type TableColumn } from '../parts/table.tsx'
import { Action, Field, invalidInputPreview, lossPreview, openConfirmation, type Preview } from './action.tsx'
import { IncompleteChange } from './change-failure.tsx'

type ResetMode = 'time' | 'earliest' | 'latest' | 'group'

const SHOWN_CHANGES_MAX = 6
const COLUMNS: readonly TableColumn<OffsetChange>[] = [
  column('Topic', 'p2', ({ topic }) => topic),
  column('Partition', 'num', ({ partition }) => partition),
  column('Now', 'num', ({ fromOffset }) => integerOrUnknown(fromOffset)),
  column('Then', 'num', ({ toOffset }) => integerOrUnknown(toOffset)),
  column('Difference', 'num', ({ fromOffset, toOffset }) =>
    fromOffset === null || toOffset === null ? UNKNOWN : signed(toOffset - fromOffset),
  ),
]

export function openResetOffsets(group: string): void {
  openDialog(`Reset offsets of ${group}`, () => <ResetOffsets group={group} />)
}

/** The record that a group should pass. */
export interface SkippedRecord {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

/** @param record null if the user names it, as for a partition without a commit. */
export function openSkip(group: string, record: SkippedRecord | null): void {
  const title = record === null ? 'Skip a record' : `Skip a record of ${record.topic}, partition ${record.partition}`
  openDialog(title, () => <Skip group={group} proposed={record} />)
}

/** Sends the offset after the record, so that a repeated or outdated request skips no other. */
function Skip({ group, proposed }: { readonly group: string; readonly proposed: SkippedRecord | null }) {
  const [topic, setTopic] = useState(proposed?.topic ?? '')
  const [partitionText, setPartition] = useState(String(proposed?.partition ?? 0))
  const [text, setText] = useState(String(proposed?.offset ?? 0))
  const partition = Number(partitionText)
  const offset = /^\d[\d,]*$/.test(text.trim()) ? Number(text.replaceAll(',', '')) : null
  const request = { to: String((offset ?? 0) + 1), partitions: [{ topic, partitions: [partition] }] }
  const preview = async (): Promise<Preview> => {
    if (offset === null || topic === '') return invalidInputPreview('Enter the position of the record.')
    if (offset === proposed?.offset) {
      // A transaction marker or a gap may precede the record. Without access to it, the commit is the best guess.
      const read = await callApi('readRecords', { topic, partition, from: String(offset), limit: 1 }).catch(() => null)
      const next = read?.records[0]?.offset ?? offset
      if (next > offset) setText(String(next))
    }
    const { offsets } = await callApi('resetOffsets', { group, dryRun: true }, request)
    const { fromOffset, error } = offsets[0]!
    if (error !== undefined || fromOffset === null) return previewOf(offsets, group)
    if (fromOffset > offset) return invalidInputPreview(`The group has passed offset ${offset} already.`)
    const uncommitted = ` Its commit is at ${fromOffset}, so the records from there on are not read again either.`
    return lossPreview(`The group continues after offset ${offset}.${fromOffset < offset ? uncommitted : ''}`, group)
  }
  return (
    <Action
      previewKey={JSON.stringify(request)}
      preview={preview}
      cliArgs={['group', 'seek', [group], '--to', request.to, '--topic', `${topic}:${partition}`]}
      submitLabel="Skip"
      onSubmit={() => resetOffsets(group, request)}
    >
      {proposed === null && <Field label="Topic" value={topic} onInput={setTopic} />}
      {proposed === null && <Field label="Partition" type="number" value={partitionText} onInput={setPartition} />}
      <Field label="Offset" value={text} onInput={setText} hint="Of the record that the group cannot handle." />
    </Action>
  )
}

async function resetOffsets(group: string, request: ResetRequest): Promise<void> {
  const { offsets } = await callApi('resetOffsets', { group }, request)
  const errors = offsets.flatMap(({ error }) => error ?? [])
  if (errors.length === 0) return
  const count = `${offsets.length - errors.length} of ${counted(offsets.length, 'partition')}`
  throw new IncompleteChange(`${count} moved. ${toSentence(errors[0]!.message)}`)
}

function ResetOffsets({ group }: { readonly group: string }) {
  const [position, setPosition] = useState<Position>({ mode: 'time', time: '2 h ago', otherGroup: '' })
  const { mode, time, otherGroup } = position
  // A time such as `2 h ago` must not move between the preview and the change.
  const atMs = useMemo(() => parseTime(time, currentTime(), zone.value), [time])
  const targets: Readonly<Record<ResetMode, string>> = {
    time: atMs === null ? time : new Date(atMs).toISOString(),
    earliest: 'earliest',
    latest: 'latest',
    group: `group:${otherGroup}`,
  }
  const request: ResetRequest = { to: targets[mode] }
  const preview = async (): Promise<Preview> => {
    if (mode === 'time' && atMs === null) {
      return { text: 'Enter a time like 2 h ago, 03:07 or 2027-01-14 03:07.', isSubmitDisabled: true }
    }
    if (mode === 'group' && otherGroup === '')
      return { text: 'Enter the group whose offsets to copy.', isSubmitDisabled: true }
    const { offsets } = await callApi('resetOffsets', { group, dryRun: true }, request)
    return previewOf(offsets, group)
  }
  return (
    <Action
      previewKey={JSON.stringify(position)}
      preview={preview}
      cliArgs={['group', 'seek', [group], '--to', request.to]}
      submitLabel="Reset offsets"
      onSubmit={() => resetOffsets(group, request)}
      options={<PositionForm position={position} onChange={setPosition} atMs={atMs} />}
    />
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
  atMs,
}: {
  readonly position: Position
  readonly onChange: (position: Position) => void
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
      <div class="option">
        {radioOption('time', 'To a point in time:')}
        <ShortInput
          aria-label="Time, or how long ago"
          value={time}
          onInput={(time) => onChange({ ...position, mode: 'time', time })}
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
        <ShortInput
          aria-label="Other group"
          value={otherGroup}
          onInput={(otherGroup) => onChange({ ...position, mode: 'group', otherGroup })}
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
  const newCount = offsets.filter(({ fromOffset, toOffset }) => fromOffset === null && toOffset !== null).length
  const phrases = [
    newCount > 0 && `${counted(newCount, 'partition')} without an offset will get one`,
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
      <Table label="Offsets before and after" columns={COLUMNS} items={offsets.slice(0, SHOWN_CHANGES_MAX)} />
      {offsets.length > SHOWN_CHANGES_MAX && (
        <p class="dim">and {counted(offsets.length - SHOWN_CHANGES_MAX, 'more partition', 'more partitions')}</p>
      )}
    </>
  )
}

export function openDeleteGroup({ group, members, queues }: GroupDetails): void {
  const loss = queues.length > 0 ? 'which jobs the group has finished, and its controls' : 'the committed offsets'
  const preview =
    members.length > 0
      ? invalidInputPreview(`The group has ${counted(members.length, 'member')}. Stop them first.`)
      : lossPreview(`Deletes ${loss}. This cannot be undone.`, group)
  openConfirmation(`Delete group ${group}`, {
    preview,
    cliArgs: ['group', 'delete', [group]],
    submitLabel: 'Delete group',
    onSubmit: async () => {
      await callApi('deleteGroup', { group })
      closeDialog()
      navigate(pageUrl(['groups']))
    },
  })
}
