/** The dialogs that change a key, on the condition that it is still as it was shown when they were opened. */
import type { AppendKeyParameters } from '@stratalog/proto/http-api'
import { useState } from 'preact/hooks'
import { callPath } from '../api/client.ts'
import { FORMATS, type Format, type KeyTarget, keyParameters, type TaggedRecord } from '../api/keys.ts'
import { requestLine } from '../api/operations.ts'
import { useEncodedParts } from '../api/registry.ts'
import type { CommandWords } from '../format/command-line.ts'
import { withLineEndsOf } from '../records/new-record.ts'
import { Field, openAction, openConfirmation, type Preview, unknownSubjectsPreview, useField } from './action.tsx'

type ValueSchema = Pick<AppendKeyParameters, 'valueSubject' | 'valueMessage'>

const NOT_JSON: Preview = { text: 'The value must be JSON to be encoded.', tone: 'bad', isSubmitDisabled: true }

export function openUpdateKey(target: KeyTarget, current: TaggedRecord | null): void {
  openAction(current === null ? 'Create the key' : 'Update the key', () => {
    const stored = current?.value ?? current?.valueBase64 ?? ''
    const [typed, typedField] = useField('Value', stored, { type: 'multiline', rows: 8 })
    const value = withLineEndsOf(stored, typed)
    const encodedParts = useEncodedParts(target.topic)
    const [chosenFormat, setFormat] = useState(current && formatOf(current))
    const format = chosenFormat ?? (encodedParts?.includes('value') ? 'schema' : 'text')
    const isFormatKnown = chosenFormat !== null || encodedParts !== null
    const valueSubject = `${target.topic}-value`
    const message = current?.valueMessage
    const schema = format === 'schema' ? { valueSubject, ...(message !== undefined && { valueMessage: message }) } : {}
    const record =
      format === 'schema' ? jsonRecord(value) : JSON.stringify(format === 'text' ? { value } : { valueBase64: value })
    const preview: Preview = {
      text: `Appends a record without headers ${conditionText(current)}.`,
      tone: current?.headers === undefined ? null : 'warn',
    }
    return {
      previewKey: `${record === null} ${isFormatKnown}`,
      preview: async () =>
        record === null ? NOT_JSON : isFormatKnown ? preview : unknownSubjectsPreview(target.topic),
      cliArgs: [...cliArgs('append', target, current), '--format', 'jsonl', ...schemaArgs(schema)],
      cliInput: record ?? 'RECORD',
      submitLabel: 'Save',
      onSubmit: () => append(target, current, record!, schema),
      fields: [
        typedField,
        <Field
          label="Format"
          value={format}
          onInput={setFormat}
          options={FORMATS}
          hint={format === 'schema' && `JSON, encoded with the latest version of ${valueSubject}.`}
        />,
      ],
    }
  })
}

export function openDeleteKey(target: KeyTarget, current: TaggedRecord): void {
  const text = `Appends a tombstone ${conditionText(current)}. Compaction, if enabled, then deletes its history.`
  openConfirmation('Delete the key', {
    preview: { text, tone: 'warn' },
    cliArgs: cliArgs('delete', target, current),
    submitLabel: 'Delete',
    onSubmit: () => append(target, current, '{"value":null}'),
  })
}

function formatOf(record: TaggedRecord | null): Format {
  if ((record?.valueSchemaId ?? record?.valueSchemaGuid) !== undefined) return 'schema'
  return record?.valueBase64 === undefined ? 'text' : 'base64'
}

/** Embeds the value as it was typed, so that its numbers keep all their digits. Returns null if it is not JSON. */
function jsonRecord(value: string): string | null {
  try {
    JSON.parse(value)
  } catch {
    return null
  }
  return `{"value":${value.replace(/\s*[\r\n]\s*/g, ' ')}}`
}

function conditionText(current: TaggedRecord | null): string {
  return `if the key is still ${current === null ? 'absent' : `at version ${current.offset}`}`
}

function cliArgs(command: string, { topic, key, format }: KeyTarget, current: TaggedRecord | null): CommandWords {
  const formatArgs = { text: [], base64: ['--key-encoding', 'base64'], schema: ['--key-subject', `${topic}-key`] }
  return ['key', command, [topic, key], ...formatArgs[format], '--if-version', String(current?.offset ?? 'absent')]
}

function schemaArgs({ valueSubject, valueMessage }: ValueSchema): string[] {
  if (valueSubject === undefined) return []
  return ['--value-subject', valueSubject, ...(valueMessage === undefined ? [] : ['--value-message', valueMessage])]
}

async function append(
  target: KeyTarget,
  current: TaggedRecord | null,
  record: string,
  schema: ValueSchema = {},
): Promise<void> {
  const headers = current === null ? { 'if-none-match': '*' } : { 'if-match': current.etag }
  await callPath(
    { ...requestLine('appendKey', { ...keyParameters(target), ...schema }), headers },
    `{"records":[${record}]}`,
  )
}
