/**
 * The command palette: finds topics, groups, queues and brokers by name, and records by position, such as
 * `payments.settled 7@48211907`.
 */
import { useEffect, useState } from 'preact/hooks'
import { callApi } from '../api/client.ts'
import { integerText } from '../format/numbers.ts'
import { TextInput } from '../parts/controls.tsx'
import { parseTopicPosition } from '../records/record-position.ts'
import { closeDialog, openDialog } from './dialog.tsx'
import { PAGES } from './pages.ts'
import { brokerPageUrl, groupPageUrl, navigate, pageUrl, queuePageUrl, recordPageUrl, topicPageUrl } from './router.ts'

interface Target {
  readonly kind: string
  readonly name: string
  readonly address: string
}

const SHOWN_RESULTS_MAX = 9
const DEBOUNCE_MS = 120

export function openPalette(): void {
  openDialog('Go to', Palette, 'palette')
}

function Palette() {
  const [text, setText] = useState('')
  const [selectedIndex, setSelectedIndex] = useState(0)
  const others = useNonTopicTargets()
  const topics = useTopics(text)
  const matches = targetsFor(text, [...topics, ...others])
  const activeIndex = Math.min(selectedIndex, matches.length - 1)
  const open = (target: Target | undefined): void => {
    if (target === undefined) return
    closeDialog()
    navigate(target.address)
  }
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key]
    if (step !== undefined) {
      event.preventDefault()
      setSelectedIndex((activeIndex + step + matches.length) % Math.max(1, matches.length))
    } else if (event.key === 'Enter') open(matches[activeIndex])
  }
  return (
    <>
      <TextInput
        role="combobox"
        aria-label="Go to"
        aria-controls="found"
        aria-expanded="true"
        aria-activedescendant={matches.length === 0 ? undefined : `found-${activeIndex}`}
        placeholder="Name, or a record: payments.settled 7@48211907"
        value={text}
        onInput={(value) => {
          setText(value)
          setSelectedIndex(0)
        }}
        onKeyDown={onKeyDown}
      />
      {/* biome-ignore-start lint/a11y/useFocusableInteractive: the focus stays in the field, as the combobox pattern requires */}
      {/* biome-ignore-start lint/a11y/useKeyWithClickEvents: the input handles the keys */}
      <div id="found" role="listbox" aria-label="Found">
        {matches.map((target, index) => (
          <div
            key={target.address}
            id={`found-${index}`}
            role="option"
            aria-selected={index === activeIndex}
            onClick={() => open(target)}
          >
            <span>{target.name}</span>
            <span class="dim">{target.kind}</span>
          </div>
        ))}
      </div>
      {/* biome-ignore-end lint/a11y/useKeyWithClickEvents: the input handles the keys */}
      {/* biome-ignore-end lint/a11y/useFocusableInteractive: the focus stays in the field, as the combobox pattern requires */}
      {matches.length === 0 && <p class="dim">No match.</p>}
    </>
  )
}

function targetsFor(text: string, all: readonly Target[]): Target[] {
  const position = parseTopicPosition(text)
  if (position !== null) {
    const { topic, partition, offset } = position
    const name = `${topic}, partition ${partition}, offset ${integerText(offset)}`
    return [{ kind: 'record', name, address: recordPageUrl(topic, partition, offset) }]
  }
  const words = text.toLowerCase().split(/\s+/)
  const first = words[0] ?? ''
  return all
    .filter(({ name }) => words.every((word) => name.toLowerCase().includes(word)))
    .sort((a, b) => a.name.toLowerCase().indexOf(first) - b.name.toLowerCase().indexOf(first))
    .slice(0, SHOWN_RESULTS_MAX)
}

/** Returns the topics that match the text. The broker filters them, because there may be thousands. */
function useTopics(text: string): readonly Target[] {
  const [topics, setTopics] = useState<readonly Target[]>([])
  useEffect(() => {
    const abortController = new AbortController()
    const load = async (): Promise<void> => {
      const response = await callApi(
        'listTopics',
        { q: text.trim(), limit: SHOWN_RESULTS_MAX * 3 },
        null,
        abortController.signal,
      )
      setTopics(response.topics.map(({ name }) => ({ kind: 'topic', name, address: topicPageUrl(name) })))
    }
    const timer = setTimeout(() => load().catch(() => undefined), text === '' ? 0 : DEBOUNCE_MS)
    return () => {
      clearTimeout(timer)
      abortController.abort()
    }
  }, [text])
  return topics
}

function useNonTopicTargets(): readonly Target[] {
  const queues = useLoadedOnce(() => callApi('listQueues', {}))?.queues ?? []
  const groups = useLoadedOnce(() => callApi('listGroups', {}))?.groups ?? []
  const brokers = useLoadedOnce(() => callApi('describeCluster', {}))?.brokers ?? []
  return [
    ...queues.map(({ queue }) => ({ kind: 'queue', name: queue, address: queuePageUrl(queue) })),
    ...groups.map(({ group }) => ({ kind: 'group', name: group, address: groupPageUrl(group) })),
    ...brokers.map(({ brokerId }) => ({
      kind: 'broker',
      name: `Broker ${brokerId}`,
      address: brokerPageUrl(brokerId),
    })),
    ...PAGES.map(({ path, name }) => ({ kind: 'page', name, address: pageUrl([path]) })),
  ]
}

/** Returns `null` until the data has been loaded, and if that fails. */
function useLoadedOnce<Data>(load: () => Promise<Data>): Data | null {
  const [data, setData] = useState<Data | null>(null)
  useEffect(() => void load().then(setData, () => undefined), [])
  return data
}
