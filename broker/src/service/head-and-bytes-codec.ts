/** Sends the body of a peer request as a JSON object (the head) with its length, followed by bytes. */

import type * as v from '@badrap/valita'
import type { BodyCodec } from '../peer/peer-requests.ts'
import { jsonBody } from '../peer/peer-requests.ts'

const LENGTH_BYTES = 4

/** The decoded bytes are a view of the body. */
export function headAndBytesCodec<Head>(
  schema: v.Type<Head>,
): BodyCodec<{ readonly head: Head; readonly bytes: Uint8Array }> {
  const headBody = jsonBody(schema)
  return {
    encode: ({ head, bytes }) => {
      const json = headBody.encode(head)
      const length = Buffer.alloc(LENGTH_BYTES)
      length.writeUInt32BE(json.length)
      return Buffer.concat([length, json, bytes])
    },
    decode: (body) => {
      const headEnd = LENGTH_BYTES + body.readUInt32BE(0)
      return { head: headBody.decode(body.subarray(LENGTH_BYTES, headEnd)), bytes: body.subarray(headEnd) }
    },
  }
}
