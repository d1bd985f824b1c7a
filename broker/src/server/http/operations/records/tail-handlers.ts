/**
 * Streams all records of a topic from a position, at the pace of the client.
 *
 * A position in several partitions has the form `0@17,1@earliest,2@2026-01-14T03:07:00.000Z`.
 */
import { asStratalogError } from '@stratalog/proto'
import type { RecordsOperations } from '@stratalog/proto/http-api'
import type { LogRecord } from '@stratalog/proto/records'
import type { FetchApi } from '../../../../service/fetch/fetch-api.ts'
import { invalidField } from '../../../../service/invalid-field.ts'
import type { RecordTail, TailPiece, TailPosition, TailRequest } from '../../../../service/record-search/record-tail.ts'
import { assertAuthorized, whileAuthorized } from '../../../../service/request-context.ts'
import type { Handlers } from '../../handlers.ts'
import type { HttpCall } from '../../http-call.ts'
import { parsePosition } from './read-position.ts'
import { type DecodeMode, recordAsJson } from './record-json.ts'
import {
  JsonLinesTailOutput,
  SseTailOutput,
  type TailOutput,
  type TailPart,
  WebSocketTailOutput,
} from './tail-outputs.ts'

/** Sent by browsers when they reconnect. */
const LAST_EVENT_ID = 'last-event-id'

export function tailHandlers(fetch: FetchApi): Pick<Handlers<RecordsOperations>, 'tailRecords' | 'readLines'> {
  return {
    tailRecords: async (call, { topic, filter, from, decode }) => {
      const lastId = String(call.request.headers[LAST_EVENT_ID] ?? '')
      const start = lastId === '' ? readTailPositions('from', from) : readTailPositions(LAST_EVENT_ID, lastId)
      const request = { topic, filter, from: start, follow: true, decodes: decode !== undefined }
      const tail = await whileAuthorized(call, fetch.tail(call, request))
      const output = openOutput(call, tail)
      if (output !== null) void send(call, tail, output, decode)
      return null
    },
    readLines: async (call, { topic, filter, from, follow, decode }) => {
      const start = readTailPositions('from', from)
      const request = { topic, filter, from: start, follow, decodes: decode !== undefined }
      const tail = await whileAuthorized(call, fetch.tail(call, request))
      void send(call, tail, new JsonLinesTailOutput(call.openNdjsonStream()), decode)
      return null
    },
  }
}

/** Opens a WebSocket if the client requested one, or else an event stream. Returns null if the handshake is invalid. */
function openOutput(call: HttpCall, tail: RecordTail): TailOutput | null {
  if (call.openWebSocket === null) return new SseTailOutput(call.openEventStream(), tailPositionsText(tail.positions))
  const socket = call.openWebSocket()
  if (socket === null) return null
  const output = new WebSocketTailOutput(socket, call.unsent)
  call.onShutdown(() => output.end(null))
  return output
}

async function send(call: HttpCall, tail: RecordTail, output: TailOutput, mode: DecodeMode): Promise<void> {
  try {
    await whileAuthorized(call, sendPieces(call, tail, output, mode))
    output.end(null)
  } catch (error) {
    output.end(asStratalogError(error))
  }
}

async function sendPieces(call: HttpCall, tail: RecordTail, output: TailOutput, mode: DecodeMode): Promise<void> {
  for await (const piece of tail.pieces()) {
    if (!output.isOpen) break
    assertAuthorized(call)
    await output.send(partOf(piece, tail, mode))
  }
}

/** Converts one item of the tail, either records or a gap of deleted records, to the form that the outputs send. */
function partOf(piece: TailPiece, { positions }: RecordTail, mode: DecodeMode): TailPart {
  const { partition, nextOffset } = piece
  const positionAt = createPositionFormatter(positions, partition)
  if (piece.kind === 'gap')
    return { records: [], mode, gap: { partition, offset: piece.offset, nextOffset }, nextOffset, positionAt }
  // Records may have been decoded only for the filter.
  const records = (mode === undefined ? piece.records.map(asStored) : piece.records).map((record) =>
    recordAsJson(partition, record),
  )
  return { records, mode, gap: null, nextOffset, positionAt }
}

function asStored({ offset, timestamp, key, value, headers }: LogRecord): LogRecord {
  return { offset, timestamp, key, value, headers }
}

/**
 * Parses a list of `partition@position` entries, or a single position for all partitions. Errors: INVALID_REQUEST.
 * @param name the name of the request field, for error messages.
 */
function readTailPositions(name: string, text: string): TailRequest['from'] {
  if (!text.includes('@')) return parsePosition(name, text)
  const positions = new Map<number, TailPosition>()
  for (const entry of text.split(',')) {
    const [, partition, position] = /^(\d{1,10})@(.+)$/.exec(entry) ?? []
    if (partition === undefined || position === undefined) {
      throw invalidField(
        name,
        `${name} has ${JSON.stringify(entry)}; it must be a partition and its offset, such as 0@17`,
      )
    }
    if (positions.has(Number(partition))) throw invalidField(name, `${name} has partition ${partition} twice`)
    positions.set(Number(partition), parsePosition(name, position))
  }
  return positions
}

function tailPositionsText(positions: ReadonlyMap<number, TailPosition>): string {
  return Array.from(positions, ([partition, position]) => `${partition}@${positionText(position)}`).join()
}

/**
 * Returns a function that formats `positions`, with the position of `partition` replaced by the function's argument.
 */
function createPositionFormatter(
  positions: ReadonlyMap<number, TailPosition>,
  partition: number,
): (nextOffset: number) => string {
  const all = [...positions]
  const index = all.findIndex(([each]) => each === partition)
  const before = tailPositionsText(new Map(all.slice(0, index)))
  const after = tailPositionsText(new Map(all.slice(index + 1)))
  const start = `${before}${before === '' ? '' : ','}${partition}@`
  const end = `${after === '' ? '' : ','}${after}`
  return (nextOffset) => `${start}${nextOffset}${end}`
}

function positionText({ offset, anchor, timestampMs }: TailPosition): string {
  return String(offset ?? anchor ?? new Date(timestampMs!).toISOString())
}
