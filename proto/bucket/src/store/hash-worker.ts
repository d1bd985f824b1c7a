/** The worker thread of `hashInThread`. */
import { createHash } from 'node:crypto'
import { serveTasks } from '@stratalog/proto/threads'

serveTasks<{ readonly body: Uint8Array<ArrayBuffer> }, { readonly body: Uint8Array<ArrayBuffer>; sha256: string }>(
  ({ body }) => ({ body, sha256: createHash('sha256').update(body).digest('hex') }),
  ({ body }) => [body.buffer],
)
