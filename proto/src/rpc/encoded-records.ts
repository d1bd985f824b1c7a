/**
 * Encodes a FetchRecords response from records that were encoded one by one, because encoding all of them in one call
 * would block the event loop.
 */
import { stratalog } from '../../generated/messages.js'

const { FetchRecordsResponse, PartitionRecords } = stratalog.v1

export interface EncodedRecords {
  /** All fields but `records`. */
  readonly head: stratalog.v1.PartitionRecords.$Properties
  /** The encoded field `records`, in pieces. Each piece is a PartitionRecords message with only that field set. */
  readonly records: readonly Uint8Array[]
}

/** The codec of the response. It encodes from pre-encoded records, and decodes to the generated message type. */
export const encodedRecordsCodec = {
  encode: ({ partitions }: { readonly partitions: readonly EncodedRecords[] }): { finish(): Uint8Array } => ({
    finish: () => Buffer.concat(partitions.flatMap(({ head, records }) => encodePartition(head, records))),
  }),
  decode: (bytes: Uint8Array): stratalog.v1.FetchRecordsResponse => FetchRecordsResponse.decode(bytes),
}

/** Encodes one element of the field `partitions`: its tag and length, then the fields. */
function encodePartition(
  head: stratalog.v1.PartitionRecords.$Properties,
  records: readonly Uint8Array[],
): readonly Uint8Array[] {
  const fields = PartitionRecords.encode(head).finish()
  const length = records.reduce((sum, piece) => sum + piece.length, fields.length)
  return [PARTITIONS_TAG, varint(length), fields, ...records]
}

/** Field 1, length-delimited. */
const PARTITIONS_TAG = Buffer.of((1 << 3) | 2)

function varint(value: number): Buffer {
  const bytes: number[] = []
  let rest = value
  for (; rest >= 128; rest = Math.floor(rest / 128)) bytes.push((rest % 128) | 128)
  return Buffer.from([...bytes, rest])
}
