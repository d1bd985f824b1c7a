/** A topic's settings with their descriptions, non-default values first. */
import type { Setting } from '@stratalog/proto/http-api'
import { openDeleteTopic } from '../actions/deletion-actions.tsx'
import { openChangeSetting } from '../actions/topic-actions.tsx'
import { mayDoOnTopic } from '../api/session.ts'
import { useApi } from '../api/source.ts'
import { formatWithUnit } from '../format/setting-values.ts'
import { SectionHead } from '../parts/basics.tsx'
import { Button, ItemButton } from '../parts/controls.tsx'
import { Section } from '../parts/section.tsx'
import { column, hidden, Table, type TableColumn } from '../parts/table.tsx'
import type { TopicTabProps } from './topic-tab.ts'

// CSS classes: `num` aligns right, `p2` and `p3` are hidden on narrow pages, and `sr` is only for screen readers.
const COLUMNS: readonly TableColumn<Setting>[] = [
  column('Setting', 'name', ({ name }) => <code>{name}</code>),
  column('Value', 'num', ({ value, unit }) => {
    const withUnit = formatWithUnit(value, unit)
    return withUnit === null ? value || 'empty' : [`${withUnit} `, <span class="dim p3 raw">{value}</span>]
  }),
  column('Source', 'p2', ({ source, inherited, unit }) => {
    if (source !== 'topic') return <span class="dim">{source}</span>
    return `this topic, else ${formatWithUnit(inherited, unit) ?? (inherited || 'empty')}`
  }),
  column('Description', 'p2 dim wrap', ({ text }) => text),
]

export function TopicSettings({ topic, topicInfo }: TopicTabProps) {
  const source = useApi('describeTopicSettings', { topic })
  const changeColumn = column(hidden('Change'), 'num', (setting: Setting) => {
    if (!mayDoOnTopic(topicInfo, 'alter-configs')) return null
    return <ItemButton text="Change" item={setting.name} onClick={() => openChangeSetting(topic, setting)} />
  })
  return (
    <>
      <Section source={source} rows={10}>
        {({ settings }) => (
          <Table label="Settings" columns={[...COLUMNS, changeColumn]} items={settings} keyOf={({ name }) => name} />
        )}
      </Section>
      {topicInfo !== null && mayDoOnTopic(topicInfo, 'delete') && (
        <>
          <SectionHead title="Delete" />
          <Button text="Delete topic…" class="danger" onClick={() => openDeleteTopic(topicInfo)} />
        </>
      )}
    </>
  )
}
