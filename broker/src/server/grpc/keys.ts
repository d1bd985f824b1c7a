/** The Keys service. */

import { KeysService, StratalogError, type stratalog } from '@stratalog/proto'
import { invalidField } from '../../service/invalid-field.ts'
import type { KeyApi } from '../../service/keys/key-api.ts'
import { keyRequestOf, responseMessage } from '../../service/keys/key-messages.ts'
import { totalRecordBytes } from '../../service/record-bytes.ts'
import type { RequestContext } from '../../service/request-context.ts'
import type { OutboundStream, StreamCall } from '../stream-call.ts'
import { errorDetailFor } from './call-status.ts'
import { chargeResponseMemory, chargeWrites } from './charged-writes.ts'
import type { GrpcServer } from './grpc-server.ts'

type Results = stratalog.v1.KeyResults.$Properties

/** Operations, records and headers of a message. */
const ENTRIES_MAX = 500_000
/** Per message. A stream also pauses while this many are in flight. */
const OPERATIONS_MAX = 1000
const MESSAGE_BYTES = 64 * 1024
const UNFLUSHED_BYTES_MAX = 1024 * 1024
const RESULT_OVERHEAD_BYTES = 32
const ERROR_BYTES = 512

/** @param assertServing throws SHUTTING_DOWN while the broker stops. */
export function bindKeys(
  server: GrpcServer,
  keys: KeyApi,
  requestBytesMax: number,
  assertServing: () => void,
  onStream: (call: OutboundStream<never>, handler: KeyStreamHandler) => void,
): void {
  const unary = (
    context: RequestContext,
    operation: Partial<stratalog.v1.KeyOperation>,
  ): Promise<stratalog.v1.KeyResponse.$Properties> => {
    assertServing()
    return keys.execute(context, keyRequestOf(operation), 'any-broker', (response) => {
      chargeResponseMemory(context, totalRecordBytes(response.records))
      return responseMessage(response)
    })
  }
  const limits = { bytesMax: requestBytesMax, entriesMax: ENTRIES_MAX }
  server.unary(KeysService.get, (get, context) => unary(context, { get }))
  server.unary(KeysService.history, (history, context) => unary(context, { history }))
  server.unary(KeysService.append, (append, context) => unary(context, { append }), limits)
  server.unary(KeysService.describeIndex, async ({ topic }, context) => ({
    partitions: await keys.describeIndex(context, topic),
  }))
  server.bidirectional(
    KeysService.stream,
    (call) => {
      assertServing()
      onStream(call, new KeyStreamHandler(call, keys, (error) => server.toClientError(error, KeysService.stream.path)))
    },
    limits,
  )
}

/** Runs the operations of a stream concurrently. Results that are ready together share a message. */
export class KeyStreamHandler {
  readonly #call: StreamCall<stratalog.v1.KeyOperations, Results>
  readonly #output: Pick<OutboundStream<Results>, 'write'>
  readonly #keys: KeyApi
  readonly #toClientError: (error: unknown) => StratalogError
  #results: stratalog.v1.KeyResult.$Properties[] = []
  #resultBytes = 0
  #inFlightCount = 0
  #isPaused = false
  /** Ends the call once no operation is in flight. */
  #end: (() => void) | null = null

  constructor(
    call: StreamCall<stratalog.v1.KeyOperations, Results>,
    keys: KeyApi,
    toClientError: (error: unknown) => StratalogError,
  ) {
    this.#call = call
    this.#output = chargeWrites(call)
    this.#keys = keys
    this.#toClientError = toClientError
    call.onMessage(({ operations }) => {
      if (operations.length > OPERATIONS_MAX) {
        throw invalidField(
          'operations',
          `operations has ${operations.length} entries; at most ${OPERATIONS_MAX} are allowed`,
        )
      }
      if (this.#end === null) for (const operation of operations) void this.#run(operation)
      this.#applyBackpressure()
    })
    call.onFlush(() => this.#applyBackpressure())
    call.onHalfClose(() => this.#endWhenIdle(() => call.end()))
  }

  drain(): void {
    this.#endWhenIdle(() => this.#call.fail(new StratalogError('SHUTTING_DOWN')))
  }

  async #run(operation: stratalog.v1.KeyOperation): Promise<void> {
    const { context } = this.#call
    const { id } = operation
    this.#inFlightCount++
    try {
      await this.#keys.execute(context, keyRequestOf(operation), 'leader', (response) => {
        this.#add({ id, response: responseMessage(response) }, totalRecordBytes(response.records))
      })
    } catch (error) {
      this.#add({ id, error: errorDetailFor(context.connection, this.#toClientError(error)) }, ERROR_BYTES)
    }
  }

  #add(result: stratalog.v1.KeyResult.$Properties, bytes: number): void {
    this.#inFlightCount--
    this.#resultBytes += bytes + RESULT_OVERHEAD_BYTES
    if (this.#results.push(result) === 1) setImmediate(() => this.#flush())
    if (this.#resultBytes >= MESSAGE_BYTES || this.#inFlightCount === 0) this.#flush()
  }

  #flush(): void {
    if (this.#results.length > 0) this.#output.write({ results: this.#results }, this.#resultBytes)
    this.#results = []
    this.#resultBytes = 0
    if (this.#inFlightCount === 0) this.#end?.()
  }

  #endWhenIdle(end: () => void): void {
    this.#end ??= end
    this.#flush()
  }

  #applyBackpressure(): void {
    const mustPause = this.#inFlightCount >= OPERATIONS_MAX || this.#call.unflushedBytes >= UNFLUSHED_BYTES_MAX
    if (mustPause === this.#isPaused) return
    this.#isPaused = mustPause
    if (mustPause) this.#call.pause()
    else this.#call.resume()
  }
}
