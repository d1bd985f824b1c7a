/** The dialog that produces one record. */
import type { Topic, WriteAnswer } from '@stratalog/proto/http-api'
import { useEffect, useState } from 'preact/hooks'
import { callPath } from '../api/client.ts'
import { requestLine } from '../api/operations.ts'
import { useEncodedParts } from '../api/registry.ts'
import { mayDoOnTopic, usesExternalRegistry } from '../api/session.ts'
import { navigate, recordPageUrl } from '../frame/router.ts'
import { Checkbox } from '../parts/controls.tsx'
import { newRecordText, parseNewRecord, type RecordSubjects, type TextRecord } from '../records/new-record.ts'
import { Action, lossPreview, type Preview, unknownSubjectsPreview, useField } from './action.tsx'

const PARTS = ['key', 'value'] as const
const AUTOMATIC = 'automatic'

export function ProduceRecord({ topic }: { readonly topic: Topic }) {
  const { name, partitionCount } = topic
  const [key, keyField] = useField('Key', '', { hint: 'Empty: no key.' })
  const [value, valueField] = useField('Value', '', { type: 'multiline' })
  const [isTombstone, setIsTombstone] = useState(false)
  const [headers, headersField] = useField('Headers', '', { type: 'multiline', hint: 'One NAME=VALUE per line.' })
  const [partition, partitionField] = useField('Partition', AUTOMATIC, {
    options: [AUTOMATIC, ...Array.from({ length: partitionCount }, (_, index) => String(index))],
  })
  const record = parseNewRecord({
    key,
    value: isTombstone ? null : value,
    headers,
    partition: partition === AUTOMATIC ? null : Number(partition),
  })
  const { subjects, checkboxes, isKnown } = useSubjectChoice(name)
  const chosen = Object.entries(subjects)
  const line = typeof record === 'string' ? new Error(record) : newRecordText(record, subjects)
  // The dialog was opened before this form was loaded.
  useEffect(() => document.getElementById('field-key')?.focus(), [])
  const produce = async (): Promise<void> => {
    const request = requestLine('writeRecords', {
      topic: name,
      ...Object.fromEntries(chosen.map(([part, subject]) => [`${part}Subject`, subject])),
    })
    const { records } = (await callPath(request, `{"records":[${line}]}`)) as WriteAnswer
    const { partition, offset } = records[0]!
    if (mayDoOnTopic(topic, 'read')) navigate(recordPageUrl(name, partition!, offset!))
  }
  return (
    <Action
      previewKey={`${isKnown} ${line}`}
      preview={async () =>
        !isKnown
          ? unknownSubjectsPreview(name)
          : previewOf(line instanceof Error ? line.message : record, subjects, topic)
      }
      cliArgs={[
        'produce',
        name,
        '--format',
        'jsonl',
        ...chosen.flatMap(([part, subject]) => [`--${part}-subject`, subject]),
      ]}
      cliInput={line instanceof Error ? 'RECORD' : line}
      submitLabel="Produce"
      onSubmit={produce}
      options={[
        checkboxes,
        <Checkbox label="Tombstone (null value)" isChecked={isTombstone} onChange={setIsTombstone} />,
      ]}
      fields={[keyField, !isTombstone && valueField, headersField, partitionField]}
    />
  )
}

/** Offers the topic's subjects, and selects those that exist. The subjects of an external registry are not known. */
function useSubjectChoice(topic: string) {
  const registered = useEncodedParts(topic)
  const [choices, setChoices] = useState<Readonly<Record<string, boolean>>>({})
  const isExternal = usesExternalRegistry()
  const offered = PARTS.filter((part) => isExternal || registered?.includes(part))
  const chosen = offered.filter((part) => choices[part] ?? !isExternal)
  const checkboxes = offered.map((part) => (
    <Checkbox
      key={part}
      label={`Encode JSON with the latest version of ${topic}-${part}`}
      isChecked={chosen.includes(part)}
      onChange={(isChecked) => setChoices({ ...choices, [part]: isChecked })}
    />
  ))
  const subjects: RecordSubjects = Object.fromEntries(chosen.map((part) => [part, `${topic}-${part}`]))
  return { subjects, checkboxes, isKnown: isExternal || registered !== null }
}

function previewOf(
  record: TextRecord | string,
  subjects: RecordSubjects,
  { name, isQueue, cleanupPolicy }: Topic,
): Preview {
  if (typeof record === 'string') return { text: record, tone: 'bad', isSubmitDisabled: true }
  if (isQueue) return { text: 'This topic is a queue: workers receive the record as a job.', tone: 'warn' }
  if (record.value === null && cleanupPolicy.includes('compact')) {
    return lossPreview('Compaction then deletes all records with this key.', name)
  }
  if ((subjects.key ?? subjects.value) !== undefined) return { text: 'Appends one record, if it matches the schema.' }
  return { text: 'Appends one record. Text is stored as typed, in UTF-8.' }
}
