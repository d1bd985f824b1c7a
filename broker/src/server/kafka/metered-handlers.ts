/** Meters Kafka requests: their latency and the errors in their responses. */
import { EncodedOnce, kafkaErrorName } from '@stratalog/kafka'
import { isStratalogError } from '@stratalog/proto'
import type { CallMeter, CallMeters } from '../../runtime/call-meter.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { KafkaHandler } from './handler.ts'

export function meteredHandlers(
  handlers: readonly KafkaHandler[],
  calls: CallMeters,
  clock: Pick<Clock, 'monotonicMs'>,
): readonly KafkaHandler[] {
  return handlers.map((handler) => metered(handler, calls.of('kafka', handler.api.name), clock))
}

function metered(handler: KafkaHandler, meter: CallMeter, clock: Pick<Clock, 'monotonicMs'>): KafkaHandler {
  const recordResponse = (startMs: number, response: object | null): void => {
    meter.ended((clock.monotonicMs() - startMs) / 1000)
    if (response !== null) countErrors(response, meter)
  }
  const recordFailure = (startMs: number, error: unknown): void => {
    meter.ended((clock.monotonicMs() - startMs) / 1000)
    meter.recordError(isStratalogError(error) ? error.code : 'UNKNOWN_SERVER_ERROR')
  }
  const handle: KafkaHandler['handle'] = (context, request) => {
    const startMs = clock.monotonicMs()
    try {
      const result = handler.handle(context, request)
      if (result instanceof Promise) {
        result.then(
          (response) => recordResponse(startMs, response as object | null),
          (error: unknown) => recordFailure(startMs, error),
        )
      } else {
        recordResponse(startMs, result as object | null)
      }
      return result
    } catch (error) {
      recordFailure(startMs, error)
      throw error
    }
  }
  return { ...handler, handle }
}

/** Lists that are reused for many responses, and may be long. */
const LISTS_WITHOUT_ERRORS = new WeakSet<EncodedOnce<unknown>>()

/**
 * Counts the error code of each item in a response, such as a partition. Runs for every response, so it does not
 * allocate. Returns the number of errors.
 */
function countErrors(message: object, meter: CallMeter): number {
  let count = 0
  for (const name in message) {
    const field = (message as Record<string, unknown>)[name]
    if (name === 'errorCode' && field !== 0) {
      meter.recordError(kafkaErrorName(field as number))
      count++
    } else if (Array.isArray(field)) count += countItemErrors(field, meter)
  }
  return count
}

function countItemErrors(items: readonly unknown[], meter: CallMeter): number {
  const isReused = items instanceof EncodedOnce
  if (isReused && LISTS_WITHOUT_ERRORS.has(items)) return 0
  let count = 0
  for (const item of items) {
    // Lists hold items of one kind: either all are messages or none is.
    if (typeof item !== 'object' || item === null || ArrayBuffer.isView(item)) break
    count += countErrors(item, meter)
  }
  if (isReused && count === 0) LISTS_WITHOUT_ERRORS.add(items)
  return count
}
