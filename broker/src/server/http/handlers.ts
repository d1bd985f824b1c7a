/**
 * Types for the handlers of HTTP API operations. They derive from the OpenAPI description, so a handler can only return
 * the documented response.
 */
import type { HttpServerOptions } from './call-pipeline.ts'
import type { HttpAuthenticator } from './http-authenticator.ts'
import type { HttpCall } from './http-call.ts'

export interface HandlerOptions extends HttpServerOptions {
  readonly authenticator: HttpAuthenticator
  /** The OpenAPI description as text. */
  readonly description: string
}

interface OperationTypes {
  readonly parameters: object
  readonly body: unknown
  readonly answer: unknown
}

/** An operation without a response body may also return a promise of nothing. */
type Result<Answer> = Answer | null | Promise<Answer | null> | (null extends Answer ? Promise<void> : never)

/**
 * One handler for each operation in a part of the API, such as topics. A handler returns `null` if it sent the response
 * itself or there is no body.
 */
export type Handlers<Operations> = {
  readonly [Id in keyof Operations]: Operations[Id] extends OperationTypes
    ? (
        call: HttpCall,
        parameters: Readonly<Operations[Id]['parameters']>,
        body: Operations[Id]['body'],
      ) => Result<Operations[Id]['answer']>
    : never
}

/** A handler as the server calls it, after validating parameters and body against the description. */
export type AnyHandler = (
  call: HttpCall,
  parameters: object,
  body: unknown,
) => object | null | Promise<object | null | undefined>
