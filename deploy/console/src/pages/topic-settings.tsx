/** A topic's settings with their descriptions, non-default values first. */
import type { Setting, Topic } from '@stratalog/proto/http-api'
import { openDeleteTopic } from '../actions/deletion-actions.tsx'
import { openChangeSetting } from '../actions/topic-actions.tsx'
import { callApi } from '../api/client.ts'
import { mayDoOnTopic } from '../api/session.ts'
import { useSource } from '../api/source.ts'
import { formatWithUnit } from '../format/setting-values.ts'
import { SectionHead } from '../parts/basics.tsx'
import { Section } from '../parts/section.tsx'
import { Table } from '../parts/table.tsx'

// CSS classes: `num` aligns right, `p2` and `p3` are hidden on narrow pages, and `sr` is only for screen readers.
const COLUMNS = [
  { name: 'Setting' },
  { name: 'Value', kind: 'num' },
  { name: 'Source', kind: 'p2' },
  { name: 'Description', kind: 'p2' },
  { name: <span class="sr">Change</span> },
]

export function TopicSettings({ topic, topicInfo }: { readonly topic: string; readonly topicInfo: Topic | null }) {
  const source = useSource(`settings ${topic}`, () => callApi('describeTopicSettings', { topic }))
  return (
    <>
      <Section source={source} rows={10}>
        {({ settings }) => (
          <Table label="Settings" columns={COLUMNS}>
            {settings.map((setting) => (
              <SettingRow
                key={setting.name}
                topic={topic}
                setting={setting}
                isChangeable={mayDoOnTopic(topicInfo, 'alter-configs')}
              />
            ))}
          </Table>
        )}
      </Section>
      {topicInfo !== null && mayDoOnTopic(topicInfo, 'delete') && (
        <>
          <SectionHead title="Delete" />
          <button type="button" class="danger" onClick={() => openDeleteTopic(topicInfo)}>
            Delete topic…
          </button>
        </>
      )}
    </>
  )
}

function SettingRow({
  topic,
  setting,
  isChangeable,
}: {
  readonly topic: string
  readonly setting: Setting
  readonly isChangeable: boolean
}) {
  const { name, value, source, inherited, unit, text } = setting
  const valueWithUnit = formatWithUnit(value, unit)
  return (
    <tr>
      <td class="name">
        <code>{name}</code>
      </td>
      <td class="num">
        {valueWithUnit !== null && `${valueWithUnit} `}
        {valueWithUnit === null ? value || 'empty' : <span class="dim p3 raw">{value}</span>}
      </td>
      <td class="p2">
        {source === 'topic' ? (
          `this topic, else ${formatWithUnit(inherited, unit) ?? (inherited || 'empty')}`
        ) : (
          <span class="dim">{source}</span>
        )}
      </td>
      <td class="p2 dim wrap">{text}</td>
      <td class="num">
        {isChangeable && (
          <button
            type="button"
            class="quiet"
            aria-label={`Change ${name}`}
            onClick={() => openChangeSetting(topic, setting)}
          >
            Change
          </button>
        )}
      </td>
    </tr>
  )
}
