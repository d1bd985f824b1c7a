/**
 * The menu that selects where the record list starts: the newest or oldest record, a time, an offset, or a group's
 * committed offset.
 */
import { useState } from 'preact/hooks'
import { applyAtOnce } from '../actions/change-failure.tsx'
import { ApiResponseError, callApi } from '../api/client.ts'
import { currentTime } from '../api/connection.ts'
import { parseTime } from '../format/times.ts'
import { closeDialog, FormButtons, openDialog } from '../frame/dialog.tsx'
import { zone } from '../frame/preferences.ts'
import { navigate, recordPageUrl, topicPageUrl, withCurrentQuery } from '../frame/router.ts'
import { StatusMessage } from '../parts/basics.tsx'
import { TextInput } from '../parts/controls.tsx'
import { toSentence } from '../parts/section.tsx'
import { parseRecordPosition } from '../records/record-position.ts'

export function StartPositionMenu({ topic, partition }: { readonly topic: string; readonly partition: number | null }) {
  const timePrompt = { label: 'Time, or how long ago', initialText: '10 min ago', resolveUrl: urlForTime }
  const offsetPrompt = { label: 'Partition@offset', initialText: `${partition ?? 0}@0`, resolveUrl: urlForOffset }
  const actions: Readonly<Record<string, () => unknown>> = {
    Newest: () => navigate(withCurrentQuery(topicPageUrl(topic), { before: null })),
    Oldest: () => applyAtOnce('Oldest record', openOldest(topic, partition)),
    'At a time…': () => openPrompt('Go to a time', topic, timePrompt),
    'At an offset…': () => openPrompt('Go to an offset', topic, offsetPrompt),
    'At a group’s offset…': () => openGroupPrompt(topic),
  }
  const onChange = ({ currentTarget: menu }: { readonly currentTarget: HTMLSelectElement }): void => {
    const action = actions[menu.value]!
    menu.value = 'Newest'
    action()
  }
  return (
    <select aria-label="Begin" value="Newest" onChange={onChange}>
      {Object.keys(actions).map((choice) => (
        <option key={choice}>{choice}</option>
      ))}
    </select>
  )
}

/** Returns the URL of the oldest retained record; null if there is none. @param partition null for all. */
export async function oldestRecordUrl(topic: string, partition: number | null): Promise<string | null> {
  const partitions = partition === null ? (await callApi('listPartitions', { topic })).partitions : [{ partition }]
  const firsts = partitions.map((each) =>
    callApi('readRecords', { topic, partition: each.partition, from: 'earliest', limit: 1 }),
  )
  const records = (await Promise.all(firsts)).flatMap((each) => each.records)
  const [oldest] = records.sort((a, b) => (a.timestamp ?? 0) - (b.timestamp ?? 0))
  return oldest === undefined ? null : recordPageUrl(topic, oldest.partition, oldest.offset)
}

async function openOldest(topic: string, partition: number | null): Promise<void> {
  const url = await oldestRecordUrl(topic, partition)
  if (url !== null) navigate(url)
}

async function urlForTime(topic: string, text: string): Promise<string> {
  const atMs = parseTime(text, currentTime(), zone.value)
  if (atMs === null) throw new Error('Enter a time like 10 min ago, 03:07 or 2027-01-14 03:07.')
  return withCurrentQuery(topicPageUrl(topic), { before: new Date(atMs).toISOString() })
}

async function urlForOffset(topic: string, text: string): Promise<string> {
  const position = parseRecordPosition(text)
  if (position === null) throw new Error('Enter partition@offset, such as 7@48211907.')
  return recordPageUrl(topic, position.partition, position.offset)
}

async function openGroupPrompt(topic: string): Promise<void> {
  const response = await callApi('listTopicGroups', { topic }).catch(() => null)
  const names = (response?.groups ?? []).map(({ group }) => group)
  const prompt = { label: 'Group', initialText: names[0] ?? '', resolveUrl: urlForGroupOffset, choices: names }
  openPrompt('Go to the offset of a group', topic, prompt)
}

/** Returns the URL of the committed offset in the partition where the group lags most. */
async function urlForGroupOffset(topic: string, group: string): Promise<string> {
  const { partitions } = await callApi('describeGroup', { group })
  const committed = partitions.filter((each) => each.topic === topic && each.committedOffset !== null)
  const [mostLagging] = committed.sort((a, b) => (b.lagRecords ?? 0) - (a.lagRecords ?? 0))
  if (mostLagging === undefined) throw new Error(`${group} has committed no offset of this topic.`)
  if (committed.every(({ lagRecords }) => lagRecords === 0)) throw new Error(`${group} has read all records.`)
  return recordPageUrl(topic, mostLagging.partition, mostLagging.committedOffset!)
}

interface PromptProps {
  readonly label: string
  readonly initialText: string
  readonly resolveUrl: (topic: string, text: string) => Promise<string>
  readonly choices?: readonly string[]
}

function openPrompt(title: string, topic: string, props: PromptProps): void {
  openDialog(title, () => <Prompt topic={topic} {...props} />)
}

function Prompt({ topic, label, initialText, resolveUrl, choices = [] }: PromptProps & { readonly topic: string }) {
  const [text, setText] = useState(initialText)
  const [problem, setProblem] = useState<string | null>(null)
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    try {
      const url = await resolveUrl(topic, text.trim())
      closeDialog()
      navigate(url)
    } catch (error) {
      setProblem(error instanceof ApiResponseError ? toSentence(error.message) : (error as Error).message)
    }
  }
  return (
    <form onSubmit={submit}>
      <div class="form">
        <label for="place">{label}</label>
        <TextInput id="place" list="places" value={text} onInput={setText} />
        <datalist id="places">
          {choices.map((choice) => (
            <option key={choice} value={choice} />
          ))}
        </datalist>
      </div>
      <div role="status">{problem !== null && <StatusMessage tone="bad">{problem}</StatusMessage>}</div>
      <FormButtons submit="Go" />
    </form>
  )
}
