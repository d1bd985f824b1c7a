/** Records as JSON, in the format of `stratalog consume --format json`. Binary data is encoded as base64. */
import { bytesAsJson } from '@stratalog/proto'
import type { Record as JsonRecord, ReadRecordsParameters, WrittenRecord } from '@stratalog/proto/http-api'
import type { RecordPart } from '@stratalog/registry'
import { JsonBytes, schemaFields, schemaMembersText } from '@stratalog/registry/decoded-json'
import type { RecordResult } from '../../../../service/plain-records/record-types.ts'
import type { FoundRecord } from '../../../../service/record-search/search-progress.ts'
import { decodedSizeOf } from '../../../../service/record-search/topic-decoder.ts'
import {
  DecodedBytes,
  type DecodedRecord,
  type PartDecoding,
} from '../../../../service/schemas/records/record-types.ts'
import { apiErrorOf } from '../../error-response.ts'
import type { HttpCall } from '../../http-call.ts'

/** The usual size of a record's JSON without its value. */
const USUAL_FRAME_BYTES = 160
const JSON_HEADERS = { 'content-type': 'application/json; charset=utf-8' }

interface FoundInPartition extends FoundRecord {
  readonly partition: number
}

type RecordResponse = { readonly records: readonly JsonRecord[] } | { readonly record: JsonRecord }

/** The parameter `decode`; undefined if records are not decoded. */
export type DecodeMode = ReadRecordsParameters['decode']

/** A decoded key or value is its JSON text here. {@link recordText} can embed it as JSON. */
export function recordAsJson(partition: number, record: DecodedRecord): JsonRecord {
  const { offset, timestamp, key, value, headers, decodedKey, decodedValue } = record
  return {
    partition,
    offset,
    timestamp: timestamp < 0 ? null : timestamp,
    ...partAsJson('key', key, decodedKey),
    ...partAsJson('value', value, decodedValue),
    ...(headers.length === 0
      ? {}
      : { headers: headers.map((header) => ({ key: header.key, ...bytesAsJson('value', header.value) })) }),
  }
}

function partAsJson(name: RecordPart, bytes: Buffer | null, decoding: PartDecoding | undefined): object {
  if (decoding === undefined) return bytesAsJson(name, bytes)
  if ('cause' in decoding) return { ...bytesAsJson(name, bytes), [`${name}Error`]: decoding.reason }
  return { [name]: decoding.text, ...schemaFields(name, decoding) }
}

/** Serializes a record. With `json`, the text of a decoded key or value is embedded as it is, so no digit is lost. */
export function recordText(record: JsonRecord, mode: DecodeMode): string {
  const embedsKey = mode === 'json' && (record.keySchemaId ?? record.keySchemaGuid) !== undefined
  const embedsValue =
    mode === 'json' && (record.valueSchemaId ?? record.valueSchemaGuid) !== undefined && record.valueBytes === undefined
  if (!embedsKey && !embedsValue) return JSON.stringify(record)
  if (!embedsKey) {
    // A placeholder keeps the order of the members. No string can contain it, because its quotes would be escaped.
    const text = JSON.stringify({ ...record, value: 0 })
    const at = text.indexOf(',"value":0') + ',"value":'.length
    return text.slice(0, at) + record.value + text.slice(at + 1)
  }
  return objectText(record, { key: embedsKey ? record.key : null, value: embedsValue ? record.value : null })
}

/** Serializes a response or event that has the field `records` or `record`. */
export function responseText(response: RecordResponse, mode: DecodeMode): string {
  if (mode !== 'json') return JSON.stringify(response)
  if ('record' in response) return objectText(response, { record: recordText(response.record, mode) })
  return objectText(response, { records: `[${response.records.map((record) => recordText(record, mode)).join(',')}]` })
}

/** Returns the response for the server to send, or sends it and returns null if it has JSON to embed. */
export function respond<Response extends RecordResponse>(
  call: HttpCall,
  response: Response,
  mode: DecodeMode,
): Response | null {
  if (mode !== 'json') return response
  sendRecords(call, response, mode)
  return null
}

export function sendRecords<Response extends RecordResponse>(
  call: HttpCall,
  response: Response,
  mode: DecodeMode,
  headers: Readonly<Record<string, string>> = {},
): void {
  call.send(200, { ...JSON_HEADERS, ...headers }, `${responseText(response, mode)}\n`)
}

/** Like {@link sendRecords} in the mode `json`, but decoded values are copied as bytes. */
export function sendDecodedPage(
  call: HttpCall,
  partition: number,
  records: readonly DecodedRecord[],
  rest: object,
): void {
  const output = new JsonBytes(
    records.reduce((sum, record) => sum + decodedSizeOf(record), USUAL_FRAME_BYTES * records.length),
  )
  output.appendText('{"records":[')
  for (const [index, record] of records.entries()) {
    if (index > 0) output.appendText(',')
    const { offset, timestamp, key, headers, decodedKey, decodedValue } = record
    if (decodedKey !== undefined || !(decodedValue instanceof DecodedBytes)) {
      output.appendText(recordText(recordAsJson(partition, record), 'json'))
      continue
    }
    // The members keep their order if the value and the fields of its schema replace a null.
    const text = JSON.stringify(recordAsJson(partition, { offset, timestamp, key, value: null, headers }))
    const at = text.indexOf(',"value":null') + ',"value":'.length
    output.appendText(text.slice(0, at))
    output.appendBytes(decodedValue.bytes)
    output.appendText(
      schemaMembersText('value', decodedValue.message, decodedValue.schemaKey) + text.slice(at + 'null'.length),
    )
  }
  output.appendText(`],${JSON.stringify(rest).slice(1)}\n`)
  call.send(200, JSON_HEADERS, output.bytes)
}

/** @param texts the JSON of the members that are already serialized. */
function objectText(object: object, texts: Readonly<Record<string, string | null | undefined>>): string {
  const members = Object.entries(object).map(([name, value]) => `"${name}":${texts[name] ?? JSON.stringify(value)}`)
  return `{${members.join(',')}}`
}

/** Converts a search result to JSON. If its value was truncated, `valueBytes` is the full size. */
export function matchAsJson({ partition, record, valueBytes }: FoundInPartition): JsonRecord {
  return { ...recordAsJson(partition, record), ...(valueBytes === null ? {} : { valueBytes }) }
}

export function writeResultAsJson({ partition, offset, timestampMs, durability, error }: RecordResult): WrittenRecord {
  if (error !== null) return { partition, error: apiErrorOf(error) }
  return { partition, offset, timestamp: timestampMs, ...(durability === null ? {} : { durability }) }
}
