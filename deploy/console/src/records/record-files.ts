/** Writes listed records as the text of a file, with the chosen fields. */
import type { Record as ApiRecord } from '@stratalog/proto/http-api'
import { stringOf } from '@stratalog/proto/json-text'
import { recordFields } from './record-fields.ts'

/** A spreadsheet takes text that begins so for a formula. */
const FORMULA = /^\s*[=+\-@]/

/** @param paths null keeps whole values. A value that is no JSON object is always whole. */
export function jsonLinesOf(records: readonly ApiRecord[], paths: readonly string[] | null): string {
  const lineOf = (record: ApiRecord): string => {
    const fields = paths && recordFields(record)
    if (!fields) return JSON.stringify(record)
    const members = paths.flatMap((path) =>
      fields.has(path) ? `${JSON.stringify(path)}:${fields.get(path)!.text}` : [],
    )
    return JSON.stringify({ ...record, value: `{${members.join(',')}}` })
  }
  return records.map((record) => `${lineOf(record)}\n`).join('')
}

/** The last column has the values that are no JSON objects, or all values if there are no `paths`. */
export function csvOf(records: readonly ApiRecord[], paths: readonly string[]): string {
  const rowOf = (record: ApiRecord): (string | number)[] => {
    const { partition, offset, timestamp, key, keyBase64, value, valueBase64 } = record
    const fields = paths.length === 0 ? null : recordFields(record)
    const cells = paths.map((path) => {
      const { kind, text } = fields?.get(path) ?? { kind: 'null', text: '' }
      return kind === 'number' ? text : kind === 'null' ? '' : cellOf(kind === 'string' ? stringOf(text) : text)
    })
    const time = timestamp === null ? '' : (new Date(timestamp).toJSON() ?? timestamp)
    return [partition, offset, time, bytesCell(key, keyBase64), ...cells, fields ? '' : bytesCell(value, valueBase64)]
  }
  const head = ['_partition', '_offset', '_timestamp', '_key', ...paths.map(cellOf), '_value']
  return `\ufeff${[head, ...records.map(rowOf)].map((row) => `${row.join(',')}\r\n`).join('')}`
}

function bytesCell(text: string | null | undefined, base64: string | undefined): string {
  if (base64 !== undefined) return cellOf(`data:;base64,${base64}`)
  return typeof text === 'string' ? cellOf(text) : ''
}

function cellOf(text: string): string {
  return `"${FORMULA.test(text) ? "'" : ''}${text.replaceAll('"', '""')}"`
}
