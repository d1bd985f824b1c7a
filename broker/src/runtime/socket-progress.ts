/** Measures the progress of a socket's writes. */
import type { Socket } from 'node:net'

interface SocketHandle {
  readonly bytesWritten?: number
  readonly writeQueueSize?: number
  /** The TCP handle below a TLS handle. */
  readonly _parent?: SocketHandle
}

/**
 * Bytes that the kernel has accepted; 0 once the socket is closed.
 *
 * `socket.bytesWritten` includes queued bytes, and a write reports only its completion, so a slow link would look like a stalled one. Node's own
 * socket timeout reads the same fields of the handle.
 */
export function sentBytesOf(socket: Socket): number {
  const outer = (socket as unknown as { readonly _handle?: SocketHandle | null })._handle
  const handle = outer?._parent ?? outer
  return (handle?.bytesWritten ?? 0) - (handle?.writeQueueSize ?? 0)
}
