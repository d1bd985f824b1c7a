/** Pending JoinGroup and SyncGroup requests that wait for other members. Each is completed once, by its id. */
import type { StratalogError } from '@stratalog/proto'
import type { ClassicAnswer } from './classic-groups/classic-types.ts'

type Answer = ClassicAnswer['answer']

export class WaitingRequests {
  readonly #waiting = new Map<number, (answer: Promise<Answer>) => void>()
  #lastId = 0

  /** @returns the request's id, and a promise of its response, which rejects on an error. */
  add(): { readonly requestId: number; readonly answer: Promise<Answer> } {
    const requestId = ++this.#lastId
    const answer = new Promise<Answer>((resolve) => this.#waiting.set(requestId, resolve))
    return { requestId, answer }
  }

  answer(requestId: number, answer: Promise<Answer>): void {
    const resolve = this.#waiting.get(requestId)
    this.#waiting.delete(requestId)
    // The request is no longer waiting.
    if (resolve === undefined) answer.catch(() => undefined)
    else resolve(answer)
  }

  answerAll(error: StratalogError): void {
    for (const requestId of [...this.#waiting.keys()]) this.answer(requestId, Promise.reject(error))
  }
}
