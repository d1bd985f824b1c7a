/** The side of a TaskThread that runs in the worker thread, and the messages between the two. */
import { parentPort } from 'node:worker_threads'
import { invariant } from '../invariant.ts'
import { type PlainError, toPlainError } from './plain-error.ts'

/** A message without a request cancels the task. */
export interface ToTaskWorker<Request> {
  readonly id: number
  readonly request?: Request
}

export type FromTaskWorker<Result, Progress> = { readonly id: number } & (
  | { readonly progress: Progress }
  | { readonly result: Result }
  | { readonly error: PlainError }
)

export interface EventMessage {
  readonly event: unknown
}

export interface TaskContext<Progress> {
  /** Aborts when the caller's signal does. */
  readonly signal: AbortSignal
  readonly report: (progress: Progress) => void
}

/**
 * Runs each task as it arrives, so asynchronous tasks run concurrently.
 * @param transferOf returns the buffers of a result that are moved instead of copied.
 */
export function serveTasks<Request, Result, Progress = never>(
  handle: (request: Request, context: TaskContext<Progress>) => Result | Promise<Result>,
  transferOf: (result: Result) => ArrayBuffer[] = () => [],
): void {
  const port = parentPort
  invariant(port !== null, 'this file must run in a worker thread')
  const send = (message: FromTaskWorker<Result, Progress>, transfer: ArrayBuffer[] = []): void =>
    port.postMessage(message, transfer)
  const controllers = new Map<number, AbortController>()
  port.on('message', async ({ id, request }: ToTaskWorker<Request>) => {
    if (request === undefined) return controllers.get(id)?.abort()
    const controller = new AbortController()
    controllers.set(id, controller)
    try {
      const result = await handle(request, { signal: controller.signal, report: (progress) => send({ id, progress }) })
      send({ id, result }, transferOf(result))
    } catch (error) {
      send({ id, error: toPlainError(error) })
    } finally {
      controllers.delete(id)
    }
  })
}

/** Sends a value that belongs to no task to the thread's `onEvent`. */
export function sendEvent(event: unknown): void {
  parentPort?.postMessage({ event } satisfies EventMessage)
}
