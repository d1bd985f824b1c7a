/** Meters Kafka requests: their latency and the errors in their responses. */
import { kafkaErrorName } from '@stratalog/kafka'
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

/**
 * Counts the error code of each item in a response, such as a partition. Runs for every response, so it does not
 * allocate.
 */
function countErrors(message: object, meter: CallMeter): void {
  for (const name in message) {
    const field = (message as Record<string, unknown>)[name]
    if (name === 'errorCode') {
      if (field !== 0) meter.recordError(kafkaErrorName(field as number))
    } else if (Array.isArray(field)) {
      for (const item of field as unknown[]) {
        // Lists hold items of one kind: either all are messages or none is.
        if (typeof item !== 'object' || item === null || ArrayBuffer.isView(item)) break
        countErrors(item, meter)
      }
    }
  }
}
