/** Pending JoinGroup and SyncGroup requests that wait for other members. Each is completed once, by its id. */
import type { StratalogError } from '@stratalog/proto'
import type { ClassicResponse } from './classic-groups/classic-types.ts'

type Response = ClassicResponse['response']

export class WaitingRequests {
  readonly #waiting = new Map<number, (answer: Promise<Response>) => void>()
  #lastId = 0

  /** @returns the request's id, and a promise of its response, which rejects on an error. */
  add(): { readonly requestId: number; readonly answer: Promise<Response> } {
    const requestId = ++this.#lastId
    const answer = new Promise<Response>((resolve) => this.#waiting.set(requestId, resolve))
    return { requestId, answer }
  }

  answer(requestId: number, answer: Promise<Response>): void {
    const resolve = this.#waiting.get(requestId)
    this.#waiting.delete(requestId)
    // If the request is no longer waiting, only prevent an unhandled rejection.
    if (resolve === undefined) answer.catch(() => undefined)
    else resolve(answer)
  }

  failAll(error: StratalogError): void {
    for (const requestId of [...this.#waiting.keys()]) this.answer(requestId, Promise.reject(error))
  }
}
