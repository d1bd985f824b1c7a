/** Pending JoinGroup and SyncGroup requests that wait for other members. Each is completed once, by its id. */
import type { StratalogError } from '@stratalog/proto'
import type { ClassicResponse } from './classic-groups/classic-types.ts'

type Response = ClassicResponse['response']

export class WaitingRequests {
  readonly #waiting = new Map<number, (response: Promise<Response>) => void>()
  #lastId = 0

  /** @returns the request's id, and a promise of its response, which rejects on an error. */
  add(): { readonly requestId: number; readonly response: Promise<Response> } {
    const requestId = ++this.#lastId
    const response = new Promise<Response>((resolve) => this.#waiting.set(requestId, resolve))
    return { requestId, response }
  }

  respond(requestId: number, response: Promise<Response>): void {
    const resolve = this.#waiting.get(requestId)
    this.#waiting.delete(requestId)
    // If the request is no longer waiting, only prevent an unhandled rejection.
    if (resolve === undefined) response.catch(() => undefined)
    else resolve(response)
  }

  failAll(error: StratalogError): void {
    for (const requestId of [...this.#waiting.keys()]) this.respond(requestId, Promise.reject(error))
  }
}
