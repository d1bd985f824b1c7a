/** Finds the entry file of a worker thread, and starts the thread. */
import { existsSync } from 'node:fs'
import { Worker, type WorkerOptions } from 'node:worker_threads'

export interface WorkerListeners<Message> {
  message(message: Message): void
  /** Called once. `cause` is the error that ended the thread, or null if it exited or was terminated. */
  ended(cause: Error | null): void
}

/**
 * Returns null if a bundler has left out the file. The caller then does the work in its own thread.
 * @param moduleUrl the `import.meta.url` of a module in the same directory. Code bundled as CommonJS has none.
 * @param name the file's name without its extension.
 */
export function workerEntry(moduleUrl: string | undefined, name: string): URL | null {
  if (moduleUrl === undefined || !moduleUrl.startsWith('file:')) return null
  const extension = new URL(moduleUrl).pathname.slice(-3)
  const entry = new URL(`./${name}${extension}`, moduleUrl)
  return existsSync(entry) ? entry : null
}

export function startWorker<Message>(entry: URL, options: WorkerOptions, listeners: WorkerListeners<Message>): Worker {
  // A thread cannot start from a file if it inherits `--input-type`, so it imports the file.
  const source = encodeURIComponent(`import ${JSON.stringify(entry.href)}`)
  let hasEnded = false
  const end = (cause: Error | null): void => {
    if (hasEnded) return
    hasEnded = true
    listeners.ended(cause)
  }
  return new Worker(new URL(`data:text/javascript,${source}`), options)
    .on('message', (message: Message) => listeners.message(message))
    .on('error', end)
    .on('exit', () => end(null))
}
