/** The entry point of a thread that writes data files. */
import { parentPort, workerData } from 'node:worker_threads'
import { invariant } from '@stratalog/proto'
import { toPlainError } from '../../replay/engine/thread-messages.ts'
import { FileTaskRunner, type FileWorkerSetup, type FromFileWorker, type ToFileWorker } from './file-tasks.ts'

const PROGRESS_BYTES = 1024 * 1024

const port = parentPort
invariant(port !== null, 'this file must run in a worker thread')

const runner = new FileTaskRunner(workerData as FileWorkerSetup)
const controllers = new Map<number, AbortController>()
const send = (message: FromFileWorker): void => port.postMessage(message)

port.on('message', ({ id, task }: ToFileWorker) => {
  if (task === undefined) {
    controllers.get(id)?.abort()
    return
  }
  const controller = new AbortController()
  controllers.set(id, controller)
  let readBytes = 0
  const onRead = (bytes: number): void => {
    readBytes += bytes
    if (readBytes < PROGRESS_BYTES) return
    send({ id, readBytes })
    readBytes = 0
  }
  runner
    .run(task, controller.signal, onRead)
    .then(
      (result) => send({ id, result }),
      (error: unknown) => send({ id, error: toPlainError(error) }),
    )
    .finally(() => controllers.delete(id))
})
