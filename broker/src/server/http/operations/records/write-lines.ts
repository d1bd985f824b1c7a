/**
 * Writes one record per line of a request body of any length, in sequential batches.
 *
 * ```
 *  body ─► split into lines ─► collect up to BATCH_LINES_MAX ─► write the batch ─► repeat
 * ```
 * The body is read no faster than its records are written. An error response names the line from which to resume.
 */

import { isUtf8 } from 'node:buffer'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { LinesAnswer, LinesFailure, WriteLinesParameters } from '@stratalog/proto/http-api'
import { outOfProduceMemory } from '../../../../runtime/capacities.ts'
import { invalidField } from '../../../../service/invalid-field.ts'
import type { PlainRecord, RecordResult } from '../../../../service/plain-records/record-types.ts'
import type { ProduceApi } from '../../../../service/produce/produce-api.ts'
import { assertAuthorized, whileAuthorized } from '../../../../service/request-context.ts'
import { validateJson } from '../../../request-json.ts'
import { apiErrorOf, errorHeaders, httpStatusOf } from '../../error-response.ts'
import type { HttpCall } from '../../http-call.ts'
import type { EncodeRecords } from './encode-records.ts'
import { type ParsedRecord, readExportedRecord } from './new-records.ts'
import { writeResultAsJson } from './record-json.ts'
import { type DefaultSchemas, defaultSchemasOf } from './schema-fields.ts'
import { withTraceContext } from './trace-headers.ts'

const BATCH_LINES_MAX = 1_000
const BATCH_BYTES_MAX = 1024 * 1024
const LINE_BYTES_MAX = 8 * 1024 * 1024
const NEWLINE = 0x0a
const CARRIAGE_RETURN = 0x0d

interface Line {
  /** The line number, starting at 1. */
  readonly number: number
  readonly bytes: Buffer
}

/** Writes the body's lines to the topic. Returns the response body, or null if an error response was already sent. */
export async function writeLines(
  produce: Pick<ProduceApi, 'appendRecords'>,
  encode: EncodeRecords,
  call: HttpCall,
  parameters: Readonly<WriteLinesParameters>,
): Promise<LinesAnswer | null> {
  const { topic } = parameters
  const write: WriteRecords = (records) => {
    const traced = withTraceContext(records, call.request.headers)
    return produce.appendRecords(call, { topic, partition: null, acks: 'all', timeoutMs: 0, records: traced })
  }
  let writtenCount = 0
  let nextLine = 1
  try {
    const defaults = defaultSchemasOf(parameters)
    // Check authorization before the client uploads the body.
    await write([])
    for await (const lines of batchesOf(call)) {
      nextLine = lines[0]!.number
      assertAuthorized(call)
      const parsed = recordsOf(lines, defaults)
      const { records, error: encodingError } = await encode(parsed.records)
      const fault = encodingError ?? parsed.fault
      const results = records.length === 0 ? [] : await append(write, records)
      const failedIndex = results.findIndex(({ error }) => error !== null)
      if (failedIndex !== -1)
        return sendFailure(call, results[failedIndex]!.error!, lines[failedIndex]!.number, results.slice(failedIndex))
      writtenCount += records.length
      nextLine = lines[records.length]?.number ?? lines.at(-1)!.number + 1
      if (fault !== null) throw fault
    }
    return { writtenCount }
  } catch (error) {
    if (isStratalogError(error)) return sendFailure(call, error, nextLine, [])
    throw error
  }
}

/** Sends the error response. `results` are the outcomes of the lines from `nextLine` on. */
function sendFailure(call: HttpCall, error: StratalogError, nextLine: number, results: readonly RecordResult[]): null {
  const hasWritten = results.some((result) => result.error === null)
  const records = hasWritten ? { records: results.map(writeResultAsJson) } : {}
  const failure: LinesFailure = { error: apiErrorOf(error), nextLine, ...records }
  call.sendJson(httpStatusOf(error, hasWritten || nextLine > 1), failure, errorHeaders(error))
  return null
}

type WriteRecords = (records: readonly PlainRecord[]) => Promise<readonly RecordResult[]>

/** Appends records. An oversized batch is split in halves, stopping at the first record that is too large by itself. */
async function append(write: WriteRecords, records: readonly PlainRecord[]): Promise<readonly RecordResult[]> {
  const results = [...(await write(records))]
  const tooLargeIndexes = results.flatMap(({ error }, position) =>
    error?.code === 'MESSAGE_TOO_LARGE' ? position : [],
  )
  if (tooLargeIndexes.length < 2) return results
  const middle = Math.ceil(tooLargeIndexes.length / 2)
  for (const indexes of [tooLargeIndexes.slice(0, middle), tooLargeIndexes.slice(middle)]) {
    const half = indexes.map((position) => ({ ...records[position]!, partition: results[position]!.partition }))
    const written = await append(write, half)
    for (const [i, position] of indexes.entries()) results[position] = written[i]!
    if (written.some(({ error }) => error !== null)) break
  }
  return results
}

/** @returns the records before the first invalid line, and that line's error. */
function recordsOf(
  lines: readonly Line[],
  defaults: DefaultSchemas,
): { readonly records: readonly ParsedRecord[]; readonly fault: unknown } {
  const records: ParsedRecord[] = []
  try {
    for (const line of lines) records.push(recordOf(line, defaults))
    return { records, fault: null }
  } catch (fault) {
    return { records, fault }
  }
}

/** Errors: INVALID_REQUEST, which names the line. */
function recordOf({ number, bytes }: Line, defaults: DefaultSchemas): ParsedRecord {
  const location = `line ${number}`
  if (!isUtf8(bytes)) throw invalidField(location, `${location} is not UTF-8, as JSON must be`)
  const text = bytes.toString()
  validateJson(text, location)
  return readExportedRecord(text, location, defaults)
}

/** Yields batches of non-empty lines. Errors: MESSAGE_TOO_LARGE, OVERLOADED, INVALID_REQUEST. */
async function* batchesOf(call: HttpCall): AsyncGenerator<readonly Line[], void, undefined> {
  const { produceBudget } = call.connection
  let lines: Line[] = []
  let number = 1
  let pieces: Buffer[] = []
  let partialLineBytes = 0
  let heldBytes = 0
  const setHeldBytes = (bytes: number): void => {
    produceBudget.acquire(bytes)
    produceBudget.release(heldBytes)
    heldBytes = bytes
  }
  const endLine = (): void => {
    const bytes = Buffer.concat(pieces)
    pieces = []
    partialLineBytes = 0
    if (bytes.length > 1 || (bytes.length === 1 && bytes[0] !== CARRIAGE_RETURN)) lines.push({ number, bytes })
    number++
  }
  try {
    for await (const chunk of chunksOf(call)) {
      if (produceBudget.isExhaustedWithout(heldBytes)) throw outOfProduceMemory()
      setHeldBytes(heldBytes + chunk.length)
      let start = 0
      for (let end = chunk.indexOf(NEWLINE); end !== -1; end = chunk.indexOf(NEWLINE, start)) {
        pieces.push(chunk.subarray(start, end))
        start = end + 1
        endLine()
        if (lines.length < BATCH_LINES_MAX) continue
        yield lines
        lines = []
      }
      pieces.push(chunk.subarray(start))
      partialLineBytes += chunk.length - start
      if (lines.length > 0 && heldBytes >= BATCH_BYTES_MAX) {
        yield lines
        lines = []
      }
      if (partialLineBytes > LINE_BYTES_MAX) {
        const text = `line ${number} has more than ${LINE_BYTES_MAX} bytes, which is the limit`
        throw new StratalogError('MESSAGE_TOO_LARGE', text)
      }
      setHeldBytes(partialLineBytes + bytesOf(lines.map(({ bytes }) => bytes)))
    }
    endLine()
    if (lines.length > 0) yield lines
  } finally {
    setHeldBytes(0)
  }
}

/** Yields the chunks of the body. Throws when the caller's access is revoked, even while the client is not sending. */
async function* chunksOf(call: HttpCall): AsyncGenerator<Buffer, void, undefined> {
  const chunks: AsyncIterator<Buffer> = call.body.decoded()
  try {
    for (;;) {
      const { done, value } = await whileAuthorized(call, chunks.next())
      if (done) return
      yield value
    }
  } finally {
    // `return()` is not awaited, because it is queued behind a read that may never complete.
    chunks.return?.().catch(() => undefined)
  }
}

function bytesOf(buffers: readonly Buffer[]): number {
  return buffers.reduce((sum, { length }) => sum + length, 0)
}
