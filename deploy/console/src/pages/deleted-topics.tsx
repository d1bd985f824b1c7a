/** The list of deleted topics that can still be undeleted. */
import type { DeletedTopic } from '@stratalog/proto/http-api'
import { openPurgeTopic, openUndeleteTopic } from '../actions/deletion-actions.tsx'
import { callApi } from '../api/client.ts'
import { allowsChanges, isRestricted } from '../api/session.ts'
import { useSource } from '../api/source.ts'
import { integerText } from '../format/numbers.ts'
import { Time } from '../parts/basics.tsx'
import { FilterInput, filterText, matcher } from '../parts/filter-input.tsx'
import { NoneVisible } from '../parts/none-visible.tsx'
import { Section } from '../parts/section.tsx'
import { Table } from '../parts/table.tsx'

const COLUMNS = [
  { name: 'Topic' },
  { name: 'Partitions', kind: 'num p2' },
  { name: 'Deleted', kind: 'num' },
  { name: 'Expires', kind: 'num p2' },
  { name: <span class="sr">Change</span> },
]
const SHOWN_MAX = 200

export function DeletedTopics() {
  const source = useSource('deleted topics', () => callApi('listDeletedTopics', {}))
  return <Section source={source}>{({ topics }) => <DeletedTopicTable topics={topics} />}</Section>
}

function DeletedTopicTable({ topics }: { readonly topics: readonly DeletedTopic[] }) {
  if (topics.length === 0) {
    return isRestricted() ? (
      <NoneVisible items="deleted topics" resource="topic" />
    ) : (
      <p class="empty">No topics can be undeleted.</p>
    )
  }
  const matches = matcher(filterText())
  const shown = topics.filter(({ name }) => matches(name)).slice(0, SHOWN_MAX)
  return (
    <>
      <FilterInput label="Filter topics" placeholder="Filter by name" />
      <Table label="Deleted topics" columns={COLUMNS}>
        {shown.map((topic) => (
          <DeletedTopicRow key={topic.topicId} topic={topic} />
        ))}
      </Table>
      {shown.length < topics.length && (
        <p class="empty">{`${shown.length} of ${integerText(topics.length)} are shown.`}</p>
      )}
    </>
  )
}

function DeletedTopicRow({ topic }: { readonly topic: DeletedTopic }) {
  const { name, partitionCount, deletedAtMs, expiresAtMs, rights } = topic
  return (
    <tr>
      <td>{name}</td>
      <td class="num p2">{integerText(partitionCount)}</td>
      <td class="num">
        <Time atMs={deletedAtMs} />
      </td>
      <td class="num p2">
        <Time atMs={expiresAtMs} />
      </td>
      <td class="num">
        {allowsChanges() && rights.includes('delete') && (
          <>
            <button
              type="button"
              class="quiet"
              aria-label={`Undelete ${name}`}
              onClick={() => openUndeleteTopic(topic)}
            >
              Undelete
            </button>{' '}
            <button type="button" class="quiet" aria-label={`Purge ${name}`} onClick={() => openPurgeTopic(topic)}>
              Purge
            </button>
          </>
        )}
      </td>
    </tr>
  )
}
