/**
 * Connects to an in-process broker without a socket.
 *
 * Its channels behave like those of grpc-js, so calls and streams work unchanged. They have no liveness check,
 * because neither side can fail without the other.
 */
import type { Metadata, ServiceError } from '@grpc/grpc-js'
import { StratalogError } from '@stratalog/proto'
import type { CloseOptions } from '../closing-time.ts'
import type { BrokerAddress } from './address.ts'

/** The interface that calls need from a connection. The grpc-js client satisfies it. */
export interface CallChannel {
  makeUnaryRequest<Request, Response>(
    path: string,
    serialize: (request: Request) => Buffer,
    deserialize: (bytes: Buffer) => Response,
    request: Request,
    metadata: Metadata,
    callback: (error: ServiceError | null, response?: Response) => void,
  ): { cancel(): void }
  makeBidiStreamRequest<Request, Response>(
    path: string,
    serialize: (request: Request) => Buffer,
    deserialize: (bytes: Buffer) => Response,
    metadata: Metadata,
  ): CallStream<Request, Response>
  close(): void
}

export interface CallStream<Request, Response> {
  write(message: Request, written: (error?: Error | null) => void): boolean
  end(): unknown
  pause(): unknown
  resume(): unknown
  cancel(): void
  on(event: 'data', listener: (message: Response) => void): unknown
  on(event: 'error', listener: (error: ServiceError) => void): unknown
  on(event: 'end', listener: () => void): unknown
}

export interface LocalTransport {
  /** The address by which its clients refer to the broker. */
  readonly address: BrokerAddress
  /** Errors: BROKER_NOT_AVAILABLE once the broker is closed. */
  openChannel(clientId: string): CallChannel
  /** Registers a client to be closed before the broker. Returns a function that unregisters it. */
  closeFirst(close: (options: CloseOptions) => Promise<void>): () => void
}

/** Validates the `transport` option. Errors: INVALID_CONFIG if it is invalid, or if network options are also set. */
export function checkLocalTransport(
  transport: LocalTransport,
  networkOptions: Readonly<Record<'bootstrap' | 'tls', unknown>>,
): void {
  if (typeof (transport as LocalTransport | null)?.openChannel !== 'function') {
    throw new StratalogError('INVALID_CONFIG', 'option transport is not the transport of an in-process broker', {
      hint: 'Pass the options from embed() of stratalog/embed, or use the option bootstrap for brokers in other processes.',
      metadata: { field: 'transport' },
    })
  }
  for (const [name, value] of Object.entries(networkOptions)) {
    if (value === undefined) continue
    throw new StratalogError(
      'INVALID_CONFIG',
      `option ${name} is for brokers in other processes and cannot be combined with option transport`,
      {
        hint: `Omit one of them.`,
        metadata: { field: name },
      },
    )
  }
}
