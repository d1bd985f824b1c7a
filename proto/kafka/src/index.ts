/** Messages of the Kafka protocol: an {@link Api} for each request, and their encoders and decoders. */
export { KAFKA_ERRORS, type KafkaErrorName, kafkaErrorName, RETRIABLE_ERRORS } from './error-codes.ts'
export * from './generated/apis.ts'
export {
  decodeResponse,
  encodeRequest,
  encodeResponse,
  type RequestHeader,
  readRequest,
  readRequestHeader,
  SIZE_BYTES,
} from './wire/frame.ts'
export { KafkaMessageError, MessageTooLargeError } from './wire/message-error.ts'
export { type Api, type Draft, isIn, type MessageType, NO_UUID, type VersionRange } from './wire/message-type.ts'
export { KafkaReader } from './wire/reader.ts'
export { EncodedOnce, KafkaWriter } from './wire/writer.ts'
