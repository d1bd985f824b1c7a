/**
 * Serialisers of the two messages that carry record batches, ProduceRequest and FetchResponse.
 *
 * The generated encoder would copy each payload twice into a growing buffer. It is therefore used only for the small
 * fields. The payload becomes the last field of its message, and a GatheredMessage (a list of buffers) refers to it
 * without a copy. Protobuf allows any field order, so the generated decoder can read the result. Decoded payloads are
 * views of the received message.
 */
import { stratalog } from '../../generated/messages.js'
import { writeUnsignedVarint } from '../record-batch/varint.ts'
import { GatheredMessage } from './gathered-message.ts'

const WIRE_TYPE_LENGTH_DELIMITED = 2
// Protobuf field numbers, named after their message and field.
const PRODUCE_REQUEST_BATCHES = 3
const PRODUCE_BATCH_RECORD_BATCH = 4
const FETCH_RESPONSE_DATA = 1
const FETCH_DATA_RECORD_BATCHES = 3

/** Serializes a request. The record batches are not copied, so they must not change until the write is done. */
export function gatherProduceRequest(request: stratalog.v1.ProduceRequest.$Properties): GatheredMessage {
  const { batches, ...otherFields } = request
  const pieces: Uint8Array[] = [stratalog.v1.ProduceRequest.encode(otherFields).finish()]
  for (const batch of batches ?? []) {
    const { recordBatch, ...fields } = batch
    const encodedFields = stratalog.v1.ProduceBatch.encode(fields).finish()
    pushNested(pieces, PRODUCE_REQUEST_BATCHES, encodedFields, PRODUCE_BATCH_RECORD_BATCH, recordBatch ?? null)
  }
  return new GatheredMessage(pieces)
}

/** Serializes a response. The record batches are not copied, so they must not change until the write is done. */
export function gatherFetchResponse(response: stratalog.v1.FetchResponse.$Properties): GatheredMessage {
  const { data: dataList, ...otherFields } = response
  const pieces: Uint8Array[] = []
  if (otherFields.dataTicket !== undefined || otherFields.dataMoves)
    pieces.push(stratalog.v1.FetchResponse.encode(otherFields).finish())
  for (const data of dataList ?? []) {
    const { recordBatches, ...fields } = data
    const encodedFields = stratalog.v1.FetchData.encode(fields).finish()
    pushNested(pieces, FETCH_RESPONSE_DATA, encodedFields, FETCH_DATA_RECORD_BATCHES, recordBatches ?? null)
  }
  return new GatheredMessage(pieces)
}

/** Appends an element of a repeated message field: its length, its small fields, and the payload as a bytes field. */
function pushNested(
  pieces: Uint8Array[],
  field: number,
  encodedFields: Uint8Array,
  payloadField: number,
  payload: Uint8Array | null,
): void {
  const payloadBytes = payload?.length ?? 0
  const payloadTagBytes = payloadBytes === 0 ? 0 : 1 + varintBytes(payloadBytes)
  const nestedBytes = encodedFields.length + payloadTagBytes + payloadBytes
  const prefix = Buffer.allocUnsafe(1 + varintBytes(nestedBytes) + encodedFields.length + payloadTagBytes)
  let position = writeTag(prefix, 0, field)
  position = writeUnsignedVarint(prefix, position, nestedBytes)
  prefix.set(encodedFields, position)
  position += encodedFields.length
  if (payload !== null && payloadBytes > 0) {
    position = writeTag(prefix, position, payloadField)
    writeUnsignedVarint(prefix, position, payloadBytes)
    pieces.push(prefix, payload)
  } else {
    pieces.push(prefix)
  }
}

function writeTag(target: Buffer, position: number, field: number): number {
  target[position] = (field << 3) | WIRE_TYPE_LENGTH_DELIMITED
  return position + 1
}

function varintBytes(value: number): number {
  let bytes = 1
  for (let remaining = value; remaining >= 128; remaining = Math.floor(remaining / 128)) bytes++
  return bytes
}
