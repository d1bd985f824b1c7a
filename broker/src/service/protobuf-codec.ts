/** Sends the bodies of peer requests as protobuf messages. */
import { bufferOf } from '@stratalog/proto'
import type { BodyCodec } from '../peer/peer-requests.ts'

interface MessageType<Message, Properties> {
  encode(message: Properties): { finish(): Uint8Array }
  decode(bytes: Uint8Array): Message
}

/** `read` throws a StratalogError for invalid fields. */
export function protobufCodec<Body, Message, Properties>(
  type: MessageType<Message, Properties>,
  write: (body: Body) => NoInfer<Properties>,
  read: (message: Message) => Body,
): BodyCodec<Body> {
  return { encode: (body) => bufferOf(type.encode(write(body)).finish()), decode: (bytes) => read(type.decode(bytes)) }
}
