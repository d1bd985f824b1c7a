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
 * The public API cannot tell a slow link from a stalled one: `socket.bytesWritten` includes queued bytes, and a write
 * reports only its completion. This function therefore reads the internal handle, as Node's own socket timeout does.
 */
export function sentBytesOf(socket: Socket): number {
  const outer = (socket as unknown as { readonly _handle?: SocketHandle | null })._handle
  const handle = outer?._parent ?? outer
  return (handle?.bytesWritten ?? 0) - (handle?.writeQueueSize ?? 0)
}
