/** Dialogs that reset a consumer group's offsets and delete a group. */
import type { GroupDetails, OffsetChange, ResetRequest } from '@stratalog/proto/http-api'
import { useMemo, useState } from 'preact/hooks'
import { callApi } from '../api/client.ts'
import { currentTime } from '../api/connection.ts'
import { counted, integerOrUnknown, signed, UNKNOWN } from '../format/numbers.ts'
import { dateTime, parseTime } from '../format/times.ts'
import { closeDialog } from '../frame/dialog.tsx'
import { zone } from '../frame/preferences.ts'
import { navigate, pageUrl } from '../frame/router.ts'
import { ShortInput } from '../parts/controls.tsx'
import { toSentence } from '../parts/section.tsx'
import { column, type TableColumn } from '../parts/table.tsx'
import {
  idlePreview,
  invalidInputPreview,
  lossPreview,
  openAction,
  openConfirmation,
  type Preview,
  previewTable,
  useField,
} from './action.tsx'
import { IncompleteChange } from './change-failure.tsx'

type ResetMode = 'time' | 'earliest' | 'latest' | 'group'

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
  openAction(`Reset offsets of ${group}`, () => {
    const [mode, setMode] = useState<ResetMode>('time')
    const [time, setTime] = useState('2 h ago')
    const [otherGroup, setOtherGroup] = useState('')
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
      if (mode === 'time' && atMs === null) return idlePreview('Enter a time like 2 h ago, 03:07 or 2027-01-14 03:07.')
      if (mode === 'group' && otherGroup === '') return idlePreview('Enter the group whose offsets to copy.')
      const { offsets } = await callApi('resetOffsets', { group, dryRun: true }, request)
      return previewOf(offsets, group)
    }
    const radioOption = (value: ResetMode, text: string) => (
      <label class="option">
        <input type="radio" name="way" value={value} checked={mode === value} onChange={() => setMode(value)} /> {text}
      </label>
    )
    // Typing also selects the input's option.
    const inputOf = (owner: ResetMode, setText: (text: string) => void) => (text: string) => {
      setMode(owner)
      setText(text)
    }
    const options = (
      <fieldset>
        <legend class="sr">New position</legend>
        <div class="option">
          {radioOption('time', 'To a point in time:')}
          <ShortInput aria-label="Time, or how long ago" value={time} onInput={inputOf('time', setTime)} />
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
          <ShortInput aria-label="Other group" value={otherGroup} onInput={inputOf('group', setOtherGroup)} />
        </div>
      </fieldset>
    )
    return {
      previewKey: JSON.stringify([mode, time, otherGroup]),
      preview,
      cliArgs: ['group', 'seek', [group], '--to', request.to],
      submitLabel: 'Reset offsets',
      onSubmit: () => resetOffsets(group, request),
      options,
    }
  })
}

/** The record that a group should pass. */
export interface SkippedRecord {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

/**
 * Sends the offset after the record, so that a repeated or outdated request skips no other.
 * @param proposed null if the user names the record, as for a partition without a commit.
 */
export function openSkip(group: string, proposed: SkippedRecord | null): void {
  const title =
    proposed === null ? 'Skip a record' : `Skip a record of ${proposed.topic}, partition ${proposed.partition}`
  openAction(title, () => {
    const [topic, topicField] = useField('Topic', proposed?.topic ?? '')
    const [partitionText, partitionField] = useField('Partition', String(proposed?.partition ?? 0), { type: 'number' })
    const [text, textField, setText] = useField('Offset', String(proposed?.offset ?? 0), {
      hint: 'Of the record that the group cannot handle.',
    })
    const partition = Number(partitionText)
    const offset = /^\d[\d,]*$/.test(text.trim()) ? Number(text.replaceAll(',', '')) : null
    const request = { to: String((offset ?? 0) + 1), partitions: [{ topic, partitions: [partition] }] }
    const preview = async (): Promise<Preview> => {
      if (offset === null || topic === '') return invalidInputPreview('Enter the position of the record.')
      if (offset === proposed?.offset) {
        // A transaction marker or a gap may precede the record. Without access to it, the commit is the best guess.
        const read = await callApi('readRecords', { topic, partition, from: String(offset), limit: 1 }).catch(
          () => null,
        )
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
    return {
      preview,
      cliArgs: ['group', 'seek', [group], '--to', request.to, '--topic', `${topic}:${partition}`],
      submitLabel: 'Skip',
      onSubmit: () => resetOffsets(group, request),
      fields: [proposed === null && topicField, proposed === null && partitionField, textField],
    }
  })
}

async function resetOffsets(group: string, request: ResetRequest): Promise<void> {
  const { offsets } = await callApi('resetOffsets', { group }, request)
  const errors = offsets.flatMap(({ error }) => error ?? [])
  if (errors.length === 0) return
  const count = `${offsets.length - errors.length} of ${counted(offsets.length, 'partition')}`
  throw new IncompleteChange(`${count} moved. ${toSentence(errors[0]!.message)}`)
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
    details:
      offsets.length > 0 &&
      previewTable(
        { label: 'Offsets before and after', columns: COLUMNS, items: offsets },
        offsets.length,
        'more partition',
      ),
  }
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
