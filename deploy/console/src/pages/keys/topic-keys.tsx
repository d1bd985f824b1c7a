/** The Keys tab of a topic: the progress of its index, and the form that looks up a key. */
import type { Record as ApiRecord, KeyIndexPartition, Topic } from '@stratalog/proto/http-api'
import { useEffect, useState } from 'preact/hooks'
import { openDeleteKey, openUpdateKey } from '../../actions/key-actions.tsx'
import { callApi, urlOf } from '../../api/client.ts'
import { FORMATS, type KeyTarget, keyParameters, onError } from '../../api/keys.ts'
import { useEncodedParts } from '../../api/registry.ts'
import { mayDoOnTopic } from '../../api/session.ts'
import { refreshAll, useApi, useSource } from '../../api/source.ts'
import { counted, percent, UNKNOWN } from '../../format/numbers.ts'
import { printableText } from '../../format/printable-text.ts'
import { recordPageUrl, replaceQuery, route, topicPageUrl } from '../../frame/router.ts'
import { Choice, SectionHead, Time, Warnings } from '../../parts/basics.tsx'
import { Button, Pager, SearchInput } from '../../parts/controls.tsx'
import { Section } from '../../parts/section.tsx'
import { CliCommand } from '../../parts/shell.tsx'
import { column, Table, type TableColumn } from '../../parts/table.tsx'
import { RecordValue } from '../record-value.tsx'
import type { TopicTabProps } from '../topic-tab.ts'

const PAGE_SIZE = 20
const PREVIEW_LENGTH = 100

const COLUMNS: readonly TableColumn<KeyIndexPartition>[] = [
  column('Partition', 'num', ({ partition }) => partition),
  column('State', '', ({ state }) => state),
  column('Indexed', 'num', ({ startOffset, indexedOffset, endOffset }) =>
    endOffset > startOffset ? percent(Math.max(0, indexedOffset - startOffset) / (endOffset - startOffset)) : UNKNOWN,
  ),
  column('Detail', '', ({ detail }) => detail),
]

export function TopicKeys({ topic, topicInfo }: TopicTabProps) {
  const source = useSource(`key index ${topic}`, () =>
    callApi('describeKeyIndex', { topic }).catch(onError('KEY_INDEX_UNUSABLE', { partitions: null })),
  )
  return (
    <Section source={source}>
      {({ partitions }) =>
        partitions === null ? (
          <div class="empty">
            <p>
              This topic has no key index. To look up records by key, set <code>key.index</code> in its{' '}
              <a href={topicPageUrl(topic, 'settings')}>settings</a>, or run:
            </p>
            <CliCommand words={['topic', 'alter', [topic], '--set', 'key.index=true']} />
          </div>
        ) : (
          <>
            <KeyLookup key={topic} topic={topic} topicInfo={topicInfo} />
            <IndexProgress partitions={partitions} />
          </>
        )
      }
    </Section>
  )
}

function KeyLookup({ topic, topicInfo }: TopicTabProps) {
  const { query } = route.value
  const key = query.get('key') ?? ''
  const hasSubject = useEncodedParts(topic)?.includes('key')
  const format = FORMATS.find((each) => each === query.get('format')) ?? (hasSubject ? 'schema' : 'text')
  // The URL of the empty key has only a format.
  const hasKey = query.has('key') || query.has('format')
  const [input, setInput] = useState({ key, format })
  useEffect(() => setInput((typed) => ({ key: hasKey ? key : typed.key, format })), [key, format])
  const onSubmit = (event: SubmitEvent): void => {
    event.preventDefault()
    replaceQuery(input)
    void refreshAll()
  }
  return (
    <>
      <form class="tools lookup" onSubmit={onSubmit}>
        <SearchInput
          aria-label="Key"
          placeholder={input.format === 'schema' ? `JSON for ${topic}-key` : 'Key'}
          value={input.key}
          onInput={(key) => setInput({ ...input, key })}
        />
        <Choice
          label="Key format"
          choices={FORMATS}
          value={input.format}
          onChoose={(format) => setInput({ ...input, format })}
        />
        <button type="submit">Look up</button>
      </form>
      {hasKey && <KeyDetails key={`${format} ${key}`} target={{ topic, key, format }} topicInfo={topicInfo} />}
    </>
  )
}

function IndexProgress({ partitions }: { readonly partitions: readonly KeyIndexPartition[] }) {
  const pending = partitions.filter(({ state }) => state !== 'ready')
  return (
    <>
      <SectionHead title="Index" />
      <p>
        {partitions.length - pending.length} of {counted(partitions.length, 'partition')} ready.
      </p>
      {pending.length > 0 && (
        <Table
          label="Partitions that are not ready"
          columns={COLUMNS}
          items={pending}
          toneOf={({ detail }) => (detail === '' ? '' : 'warn')}
        />
      )}
    </>
  )
}

/** The current record of a key, and its history. */
function KeyDetails({ target, topicInfo }: { readonly target: KeyTarget; readonly topicInfo: Topic | null }) {
  const source = useSource(`key ${JSON.stringify(target)}`, () =>
    callApi('getKey', { ...keyParameters(target), decode: 'text' }).then(
      (found) => ({ record: { ...found.record, etag: (found as { etag?: string }).etag! } }),
      onError('RESOURCE_NOT_FOUND', { record: null }),
    ),
  )
  const mayWrite = mayDoOnTopic(topicInfo, 'write')
  return (
    <Section source={source}>
      {({ record }) => (
        <>
          <SectionHead title={record === null ? 'The key is absent' : `Version ${record.offset}`}>
            <span class="grow" />
            {mayWrite && (
              <Button text={record === null ? 'Create…' : 'Update…'} onClick={() => openUpdateKey(target, record)} />
            )}
            {mayWrite && record !== null && <Button text="Delete…" onClick={() => openDeleteKey(target, record)} />}
          </SectionHead>
          {record?.valueError !== undefined && <Warnings texts={[record.valueError]} />}
          {record !== null && <KeyValue key={record.offset} topic={target.topic} record={record} />}
          <SectionHead title="History" />
          <KeyHistory target={target} />
        </>
      )}
    </Section>
  )
}

function KeyHistory({ target }: { readonly target: KeyTarget }) {
  const [starts, setStarts] = useState<readonly number[]>([])
  const request = {
    ...keyParameters(target),
    fromVersion: starts.at(-1) ?? 0,
    allowIncomplete: true,
    limit: PAGE_SIZE,
    decode: 'text',
  } as const
  const source = useApi('readKeyHistory', request)
  const columns: readonly TableColumn<ApiRecord>[] = [
    column('Version', '', ({ partition, offset }) => (
      <a href={recordPageUrl(target.topic, partition, offset)}>{offset}</a>
    )),
    column('Time', 'p2', ({ timestamp }) => <Time atMs={timestamp} exact />),
    column('Value', '', (record) => <ValuePreview record={record} />),
  ]
  return (
    <Section source={source}>
      {({ records, nextVersion, completeFrom }) => (
        <>
          {request.fromVersion < completeFrom && (
            <Warnings texts={[`Retention or compaction may have removed records below version ${completeFrom}.`]} />
          )}
          {records.length === 0 ? (
            <p class="dim">No records.</p>
          ) : (
            <Table label="History, oldest first" columns={columns} items={records} keyOf={({ offset }) => offset} />
          )}
          <Pager labels={['Older', 'Newer']} starts={starts} next={nextVersion} onChange={setStarts} />
        </>
      )}
    </Section>
  )
}

function ValuePreview({ record: { value } }: { readonly record: ApiRecord }) {
  if (typeof value !== 'string') return <span class="dim">{value === null ? 'tombstone' : 'binary data'}</span>
  return <code>{printableText(value.length > PREVIEW_LENGTH ? `${value.slice(0, PREVIEW_LENGTH)}…` : value)}</code>
}

function KeyValue({ topic, record }: { readonly topic: string; readonly record: ApiRecord }) {
  const downloadUrl = urlOf('downloadValue', { topic, partition: record.partition, offset: record.offset })
  return <RecordValue record={record} mismatchedPaths={[]} downloadUrl={downloadUrl} />
}
