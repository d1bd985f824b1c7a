/** A typed client for a broker's HTTP API. Validates every response against the OpenAPI description. */
import assert from 'node:assert/strict'
import type {
  AccessOperations,
  ApiError,
  BrokerOperations,
  ClusterOperations,
  ControlsOperations,
  GroupsOperations,
  QueuesOperations,
  RecordsOperations,
  TopicsOperations,
  TransactionsOperations,
} from '@stratalog/proto/http-api'
import { callAndValidate, ROUTES } from '../described-api.ts'
import type { TestHttpResponse } from './http-request.ts'

type Operations = QueuesOperations &
  AccessOperations &
  BrokerOperations &
  ClusterOperations &
  ControlsOperations &
  GroupsOperations &
  RecordsOperations &
  TopicsOperations &
  TransactionsOperations

interface OperationTypes {
  readonly parameters: object
  readonly body: unknown
  readonly answer: unknown
}

type TypesOf<Id extends keyof Operations> = Operations[Id] extends OperationTypes ? Operations[Id] : never

export class ApiClient {
  readonly #bootstrap: string
  readonly #headers: Readonly<Record<string, string>>

  constructor(bootstrap: string, headers: Readonly<Record<string, string>> = {}) {
    this.#bootstrap = bootstrap
    this.#headers = headers
  }

  /** Sends a request and returns its response. Fails the test if the request fails. */
  async call<Id extends keyof Operations & string>(
    operationId: Id,
    parameters: Partial<TypesOf<Id>['parameters']> = {},
    body?: TypesOf<Id>['body'],
  ): Promise<TypesOf<Id>['answer']> {
    const { status, text, json } = await this.#send(operationId, parameters, body)
    assert.equal(status, ROUTES.get(operationId)!.status, `${operationId}: ${text.slice(0, 500)}`)
    return json as TypesOf<Id>['answer']
  }

  /** Sends a request that must fail, and returns its error. */
  async callExpectingError<Id extends keyof Operations & string>(
    operationId: Id,
    parameters: Partial<TypesOf<Id>['parameters']> = {},
    body?: TypesOf<Id>['body'],
  ): Promise<ApiError & { readonly status: number }> {
    const { status, text, json } = await this.#send(operationId, parameters, body)
    assert.ok(status >= 400, `${operationId} succeeds: ${text.slice(0, 500)}`)
    return { status, ...(json?.['error'] as ApiError) }
  }

  #send(operationId: string, parameters: object, body: unknown): Promise<TestHttpResponse> {
    const { method, path } = ROUTES.get(operationId)!
    const query = new URLSearchParams()
    let filledPath = path
    for (const [name, value] of Object.entries(parameters)) {
      const placeholder = `{${name}}`
      if (filledPath.includes(placeholder))
        filledPath = filledPath.replace(placeholder, encodeURIComponent(String(value)))
      else query.set(name, String(value))
    }
    const request = { method, headers: this.#headers, ...(body === undefined ? {} : { body }) }
    return callAndValidate(this.#bootstrap, query.size === 0 ? filledPath : `${filledPath}?${query}`, request)
  }
}
