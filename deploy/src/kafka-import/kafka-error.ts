/** The failures of requests to Kafka. */
import { type KafkaErrorName, kafkaErrorName, RETRIABLE_ERRORS } from '@stratalog/kafka'
import { CommandError } from '../diagnostics/command-error.ts'
import { EXIT_STATUS } from '../diagnostics/exit-status.ts'

const UNAVAILABLE_HINT = 'check the address and --command-config, and run the command again to continue'
const REJECTED_HINT = "see the log of Kafka's broker, and run the command again to continue"
const DENIED_HINT =
  'the user of --command-config needs Read and DescribeConfigs on the topics, and Describe on the groups and the cluster'

export class KafkaError extends CommandError {
  /** Kafka's name of the error, or NETWORK_EXCEPTION. */
  readonly kind: string
  readonly isRetriable: boolean

  constructor(kind: string, message: string, hint?: string) {
    // Kafka reports a failed read of its bucket as an unknown error.
    const isRetriable = RETRIABLE_ERRORS.has(kind as KafkaErrorName) || kind === 'UNKNOWN_SERVER_ERROR'
    const rejectedHint = kind.endsWith('AUTHORIZATION_FAILED') ? DENIED_HINT : REJECTED_HINT
    if (isRetriable) super('KAFKA_UNAVAILABLE', message, hint ?? UNAVAILABLE_HINT, EXIT_STATUS.unreachable)
    else super('KAFKA_REQUEST_REJECTED', message, hint ?? rejectedHint)
    this.kind = kind
    this.isRetriable = isRetriable
  }
}

export function isKafkaError(error: unknown, ...kinds: readonly KafkaErrorName[]): error is KafkaError {
  return error instanceof KafkaError && kinds.includes(error.kind as KafkaErrorName)
}

/** Returns a handler for `catch` that replaces these errors by `fallback`, and rethrows any other. */
export function fallbackOnKafka<Fallback>(kinds: KafkaErrorName[], fallback: Fallback): (error: unknown) => Fallback {
  return (error) => {
    if (isKafkaError(error, ...kinds)) return fallback
    throw error
  }
}

/** Returns the part of a response unless it has an error. @param subject such as `the settings of orders`. */
export function checked<Part extends { readonly errorCode: number }>(part: Part, subject: string): Part {
  if (part.errorCode === 0) return part
  const kind = kafkaErrorName(part.errorCode)
  throw new KafkaError(kind, `Kafka has responded with ${kind} for ${subject}`)
}
