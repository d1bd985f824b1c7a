/** Request and response framing: a four-byte size, a header, and the message. */
import { KafkaMessageError } from './message-error.ts'
import { type Api, type Draft, isIn, type VersionRange } from './message-type.ts'
import { KafkaReader } from './reader.ts'
import { type ExternalBytes, KafkaWriter } from './writer.ts'

/** The length of a frame's size prefix. */
export const SIZE_BYTES = 4
/**
 * The API key of ApiVersions. Its responses always use header version 0, because the client does not yet know what the
 * broker supports.
 */
const API_VERSIONS_KEY = 18

export interface RequestHeader {
  readonly apiKey: number
  readonly apiVersion: number
  readonly correlationId: number
  readonly clientId: string | null
}

/**
 * Reads the header fields that every version has. {@link readRequest} reads the rest.
 *
 * @param reader positioned at the start of a frame, after its size.
 */
export function readRequestHeader(reader: KafkaReader): RequestHeader {
  const apiKey = reader.int16()
  const apiVersion = reader.int16()
  const correlationId = reader.int32()
  const clientId = reader.plainNullableString()
  return { apiKey, apiVersion, correlationId, clientId }
}

/**
 * Reads the rest of a request. Errors: KafkaMessageError, also for trailing bytes.
 * @param reader positioned after {@link readRequestHeader}.
 * @param ignoresRest whether to accept trailing bytes, as Kafka does. This is needed because librdkafka sends three
 * extra bytes when it requests all topics.
 */
export function readRequest<Request>(
  { request, name }: Pick<Api<Request, unknown>, 'request' | 'name'>,
  version: number,
  reader: KafkaReader,
  { ignoresRest = false }: { readonly ignoresRest?: boolean } = {},
): Request {
  checkVersion(name, request.versions, version)
  reader.isFlexible = isIn(request.flexible, version)
  reader.skipTags()
  const message = request.read(reader, version)
  if (!ignoresRest) reader.assertEnd()
  return message
}

/**
 * Encodes a response frame as a list of byte arrays. Large `bytes` fields of the message are not copied.
 * @param bytesMax as for {@link KafkaWriter}.
 */
export function encodeResponse<Response, External extends ExternalBytes = never>(
  { key, name, response }: Pick<Api<unknown, Response>, 'key' | 'name' | 'response'>,
  version: number,
  correlationId: number,
  message: Draft<Response>,
  bytesMax?: number,
): (Uint8Array | NoInfer<External>)[] {
  checkVersion(name, response.versions, version)
  const writer = new KafkaWriter(bytesMax)
  writer.int32(0)
  writer.int32(correlationId)
  if (key !== API_VERSIONS_KEY && isIn(response.flexible, version)) writer.uvarint(0)
  response.write(writer, version, message)
  return finishFrame<External>(writer)
}

export function encodeRequest<Request>(
  { key, name, request }: Pick<Api<Request, unknown>, 'key' | 'name' | 'request'>,
  version: number,
  { correlationId, clientId }: Pick<RequestHeader, 'correlationId' | 'clientId'>,
  message: Draft<Request>,
): Uint8Array[] {
  checkVersion(name, request.versions, version)
  const writer = new KafkaWriter()
  writer.int32(0)
  writer.int16(key)
  writer.int16(version)
  writer.int32(correlationId)
  writer.plainString(clientId)
  if (isIn(request.flexible, version)) writer.uvarint(0)
  request.write(writer, version, message)
  return finishFrame(writer)
}

/** Decodes a response frame that is given without its size prefix. Errors: KafkaMessageError. */
export function decodeResponse<Response>(
  { key, name, response }: Pick<Api<unknown, Response>, 'key' | 'name' | 'response'>,
  version: number,
  frame: Buffer,
): { readonly correlationId: number; readonly message: Response } {
  checkVersion(name, response.versions, version)
  const reader = new KafkaReader(frame)
  const correlationId = reader.int32()
  reader.isFlexible = key !== API_VERSIONS_KEY && isIn(response.flexible, version)
  reader.skipTags()
  const message = response.read(reader, version)
  reader.assertEnd()
  return { correlationId, message }
}

/** Writes the frame size into the four bytes that were reserved for it. */
function finishFrame<External extends ExternalBytes = never>(writer: KafkaWriter): (Uint8Array | NoInfer<External>)[] {
  const size = writer.length - SIZE_BYTES
  const pieces = writer.finish<External>()
  const first = pieces[0] as Buffer
  first.writeInt32BE(size)
  return pieces
}

function checkVersion(name: string, versions: VersionRange, version: number): void {
  if (!isIn(versions, version)) throw new KafkaMessageError(`${name} has no version ${version}`)
}
