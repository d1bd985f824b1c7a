/** The worker thread of a ThreadedStore: executes its requests concurrently. */
import { workerData } from 'node:worker_threads'
import { asStratalogError, bufferOf } from '@stratalog/proto'
import { sendEvent, serveTasks } from '@stratalog/proto/threads'
import { openStore } from './open-store.ts'
import { type StoreRequest, type StoreResult, type StoreThreadData, transferable } from './store-thread-messages.ts'

// The SDK's version is pinned, so its warning about the Node versions of future releases does not apply. This thread has
// its own copy of the environment.
process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true'

const { location, options } = workerData as StoreThreadData
const store = openStore(location, { ...options, onAttempt: sendEvent })

serveTasks<StoreRequest, StoreResult>(
  (request, { signal }) => execute(request, signal).catch((error) => Promise.reject(asStratalogError(error))),
  (result) => (result instanceof Uint8Array ? [result.buffer as ArrayBuffer] : []),
)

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
