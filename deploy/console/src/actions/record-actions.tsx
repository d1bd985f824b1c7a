/** The dialog that produces one record. */
import type { NewRecord, Topic } from '@stratalog/proto/http-api'
import { useState } from 'preact/hooks'
import { callApi } from '../api/client.ts'
import { mayDoOnTopic } from '../api/session.ts'
import { openDialog } from '../frame/dialog.tsx'
import { navigate, recordPageUrl } from '../frame/router.ts'
import { parseNewRecord, type TextRecord } from '../records/new-record.ts'
import { Action, Checkbox, Field, type Preview } from './action.tsx'

const AUTOMATIC = 'automatic'

export function openProduceRecord(topic: Topic): void {
  openDialog(`Produce a record to ${topic.name}`, () => <ProduceRecord topic={topic} />)
}

function ProduceRecord({ topic }: { readonly topic: Topic }) {
  const { name, partitionCount } = topic
  const [key, setKey] = useState('')
  const [value, setValue] = useState('')
  const [isTombstone, setIsTombstone] = useState(false)
  const [headers, setHeaders] = useState('')
  const [partition, setPartition] = useState(AUTOMATIC)
  const record = parseNewRecord({
    key,
    value: isTombstone ? null : value,
    headers,
    partition: partition === AUTOMATIC ? null : Number(partition),
  })
  const line = JSON.stringify(record)
  const produce = async (): Promise<void> => {
    const { records } = await callApi('writeRecords', { topic: name }, { records: [record as NewRecord] })
    const { partition, offset } = records[0]!
    if (mayDoOnTopic(topic, 'read')) navigate(recordPageUrl(name, partition!, offset!))
  }
  return (
    <Action
      previewKey={line}
      preview={async () => previewOf(record, topic)}
      cliArgs={['produce', name, '--format', 'jsonl']}
      cliInput={typeof record === 'string' ? 'RECORD' : line}
      submitLabel="Produce"
      onSubmit={produce}
    >
      <div class="form">
        <Field label="Key" value={key} onInput={setKey} hint="Empty: no key." />
        {!isTombstone && <Field label="Value" type="multiline" value={value} onInput={setValue} />}
        <Field label="Headers" type="multiline" value={headers} onInput={setHeaders} hint="One NAME=VALUE per line." />
        <Field
          label="Partition"
          value={partition}
          onInput={setPartition}
          options={[AUTOMATIC, ...Array.from({ length: partitionCount }, (_, index) => String(index))]}
        />
      </div>
      <Checkbox label="Tombstone (null value)" isChecked={isTombstone} onChange={setIsTombstone} />
    </Action>
  )
}

function previewOf(record: TextRecord | string, { isQueue, cleanupPolicy }: Topic): Preview {
  if (typeof record === 'string') return { text: record, tone: 'bad', isSubmitDisabled: true }
  if (isQueue) return { text: 'This topic is a queue: workers receive the record as a job.', tone: 'warn' }
  if (record.value === null && cleanupPolicy.includes('compact')) {
    return { text: 'Compaction then deletes all records with this key.', tone: 'warn' }
  }
  return { text: 'Appends one record. Text is stored as typed, in UTF-8.' }
}
