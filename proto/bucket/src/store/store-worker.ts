/** The worker thread of a ThreadedStore: executes its requests concurrently. */
import { parentPort, workerData } from 'node:worker_threads'
import { asStratalogError, bufferOf } from '@stratalog/proto'
import { openStore } from './open-store.ts'
import {
  type FromStoreThread,
  type StoreRequest,
  type StoreResult,
  type StoreThreadData,
  type ToStoreThread,
  transferable,
} from './store-thread-messages.ts'

// The SDK's version is pinned, so its warning about the Node versions of future releases does not apply. This thread has
// its own copy of the environment.
process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true'

const port = parentPort!
const { location, options } = workerData as StoreThreadData
const store = openStore(location, { ...options, onAttempt: (report) => reply({ kind: 'attempt', report }) })
const inFlight = new Map<number, AbortController>()

port.on('message', ({ id, request }: ToStoreThread) => {
  if (request === null) inFlight.get(id)?.abort()
  else void serve(id, request)
})

async function serve(id: number, request: StoreRequest): Promise<void> {
  const controller = new AbortController()
  inFlight.set(id, controller)
  try {
    const result = await execute(request, controller.signal)
    reply({ kind: 'result', id, result }, result instanceof Uint8Array ? [result.buffer as ArrayBuffer] : [])
  } catch (error) {
    const { code, message, hint, metadata } = asStratalogError(error)
    reply({ kind: 'error', id, error: { code, message, hint, metadata } })
  } finally {
    inFlight.delete(id)
  }
}

async function execute(request: StoreRequest, signal: AbortSignal): Promise<StoreResult> {
  switch (request.kind) {
    case 'put':
      await store.put(request.key, bufferOf(request.body), { ifAbsent: request.ifAbsent, signal })
      return null
    case 'get':
      return transferable(await store.get(request.key, { range: request.range, signal }), true)
    case 'list':
      return await store.list(request.prefix, { isShallow: request.isShallow, token: request.token, signal })
    case 'delete':
      await store.delete(request.key, { signal })
      return null
  }
}

function reply(message: FromStoreThread, transfer: ArrayBuffer[] = []): void {
  port.postMessage(message, transfer)
}
