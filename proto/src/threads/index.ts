/** Worker threads for all packages. Internal: not part of the public API. */
export { fromPlainError, type PlainError, toPlainError } from './plain-error.ts'
export { sendEvent, serveTasks } from './serve-tasks.ts'
export { startWorker, type WorkerListeners, workerEntry } from './start-worker.ts'
export { TaskThread } from './task-thread.ts'
