/**
 * The menu that selects where the record list starts: the newest or oldest record, a time, an offset, or a group's
 * committed offset.
 */
import { useState } from 'preact/hooks'
import { ApiResponseError, callApi } from '../api/client.ts'
import { currentTime } from '../api/connection.ts'
import { parseTime } from '../format/times.ts'
import { closeDialog, FormButtons, openDialog } from '../frame/dialog.tsx'
import { zone } from '../frame/preferences.ts'
import { go, to, toRecord, toTopic } from '../frame/router.ts'
import { Verdict } from '../parts/basics.tsx'
import { sentence } from '../parts/section.tsx'
import { parseRecordPosition } from '../records/record-position.ts'

const CHOICES = ['Newest', 'Oldest', 'At a time…', 'At an offset…', 'At a group’s offset…'] as const

export function BeginMenu({ topic, partition }: { readonly topic: string; readonly partition: number }) {
  const choose = (choice: string): void => {
    if (choice === CHOICES[0]) go(toTopic(topic))
    else if (choice === CHOICES[1]) void openOldest(topic, partition)
    else if (choice === CHOICES[2])
      openPrompt('Go to a time', 'Time, or how long ago', '10 min ago', (text) => timeAddress(topic, text))
    else if (choice === CHOICES[3]) {
      openPrompt('Go to an offset', 'Partition@offset', `${partition}@0`, (text) => offsetAddress(topic, text))
    } else void openGroups(topic)
  }
  return (
    <select
      aria-label="Begin"
      value={CHOICES[0]}
      onChange={(event) => {
        const { value } = event.currentTarget
        event.currentTarget.value = CHOICES[0]
        choose(value)
      }}
    >
      {CHOICES.map((choice) => (
        <option key={choice}>{choice}</option>
      ))}
    </select>
  )
}

/** The first record of a partition that is still there; null if there is none. */
export async function findOldest(topic: string, partition: number): Promise<string | null> {
  const { records } = await callApi('readRecords', { topic, partition, from: 'earliest', limit: 1 })
  return records[0] === undefined ? null : toRecord(topic, partition, records[0].offset)
}

async function openOldest(topic: string, partition: number): Promise<void> {
  const address = await findOldest(topic, partition).catch(() => null)
  if (address !== null) go(address)
}

async function timeAddress(topic: string, text: string): Promise<string> {
  const atMs = parseTime(text, currentTime(), zone.value)
  if (atMs === null) throw new Error('Enter a time like 10 min ago, 03:07 or 2027-01-14 03:07.')
  return to(['topics', topic], { before: new Date(atMs).toISOString() })
}

async function offsetAddress(topic: string, text: string): Promise<string> {
  const position = parseRecordPosition(text)
  if (position === null) throw new Error('Enter partition@offset, such as 7@48211907.')
  return toRecord(topic, position.partition, position.offset)
}

async function openGroups(topic: string): Promise<void> {
  const answer = await callApi('listTopicGroups', { topic }).catch(() => null)
  const names = (answer?.groups ?? []).map(({ group }) => group)
  openPrompt('Go to the offset of a group', 'Group', names[0] ?? '', (group) => groupAddress(topic, group), names)
}

/** Returns the URL of the committed offset in the partition where the group lags most. */
async function groupAddress(topic: string, group: string): Promise<string> {
  const { partitions } = await callApi('describeGroup', { group })
  const committed = partitions.filter((each) => each.topic === topic && each.committedOffset !== null)
  const [first] = committed.sort((a, b) => (b.lagRecords ?? 0) - (a.lagRecords ?? 0))
  if (first === undefined) throw new Error(`${group} has committed no offset of this topic.`)
  return toRecord(topic, first.partition, first.committedOffset!)
}

type ResolveAddress = (text: string) => Promise<string>

function openPrompt(
  title: string,
  label: string,
  first: string,
  answer: ResolveAddress,
  choices?: readonly string[],
): void {
  openDialog(title, () => <Prompt label={label} first={first} answer={answer} choices={choices ?? null} />)
}

function Prompt({
  label,
  first,
  answer,
  choices,
}: {
  readonly label: string
  readonly first: string
  readonly answer: ResolveAddress
  readonly choices: readonly string[] | null
}) {
  const [text, setText] = useState(first)
  const [problem, setProblem] = useState<string | null>(null)
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    try {
      const address = await answer(text.trim())
      closeDialog()
      go(address)
    } catch (error) {
      setProblem(error instanceof ApiResponseError ? sentence(error.message) : (error as Error).message)
    }
  }
  return (
    <form onSubmit={submit}>
      <div class="form">
        <label for="place">{label}</label>
        <input
          id="place"
          type="text"
          list="places"
          spellcheck={false}
          autocomplete="off"
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
        {choices !== null && (
          <datalist id="places">
            {choices.map((choice) => (
              <option key={choice} value={choice} />
            ))}
          </datalist>
        )}
      </div>
      <div role="status">{problem !== null && <Verdict tone="bad">{problem}</Verdict>}</div>
      <FormButtons submit="Go" />
    </form>
  )
}
