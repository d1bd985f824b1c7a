/** The error for bytes that are not a valid message, or a message that cannot be encoded in the requested version. */
export class KafkaMessageError extends Error {
  override readonly name = 'KafkaMessageError'
}

/** A message exceeds the size limit of its writer. */
export class MessageTooLargeError extends KafkaMessageError {}
