/** Parses topic ids in the HTTP API's format. */
import { invalidField } from '../../../service/invalid-field.ts'

const TOPIC_ID = /^[0-9a-f]{32}$/i

/** Returns the 16 bytes of the id, or an empty buffer if it is omitted. Errors: INVALID_REQUEST. */
export function topicIdOf(text: string | undefined): Buffer {
  if (text === undefined || TOPIC_ID.test(text)) return Buffer.from(text ?? '', 'hex')
  throw invalidField('topicId', `topicId is ${JSON.stringify(text.slice(0, 80))}; it must be 32 hexadecimal digits`)
}
