/**
 * Reads a socket into caller-provided memory instead of allocating 64 KiB for every read.
 *
 * Node offers this as the `onread` option, but only for outgoing sockets, whereas bulk data arrives on accepted
 * sockets. This module sets the three internal fields that `onread` sets, and calls `useUserBuffer` on the handle. If
 * the socket lacks these internals, the module falls back to `data` events, which are slower but equivalent.
 */
import type { Socket } from 'node:net'

export interface SocketReader {
  /**
   * Returns the non-empty buffer for the next read. Called after every read; the memory is in use until the next call.
   */
  nextReadBuffer(): Buffer
  /** Called when `count` bytes were read into the buffer from the last `nextReadBuffer()`. */
  onRead(count: number): void
  /** Called with bytes that arrived in a `data` event. */
  onData(chunk: Buffer): void
}

interface Handle {
  useUserBuffer?(buffer: Buffer): void
}

export function readSocket(socket: Socket, reader: SocketReader): void {
  socket.on('data', (chunk: Buffer) => reader.onData(chunk))
  const handle = (socket as unknown as { _handle?: Handle | null })._handle
  const fields = Object.getOwnPropertySymbols(socket)
  const [buffer, nextBuffer, callback] = ['kBuffer', 'kBufferGen', 'kBufferCb'].map((name) =>
    fields.find(({ description }) => description === name),
  )
  if (typeof handle?.useUserBuffer !== 'function' || !buffer || !nextBuffer || !callback) return
  const first = reader.nextReadBuffer()
  Object.assign(socket, {
    [buffer]: first,
    [nextBuffer]: () => reader.nextReadBuffer(),
    [callback]: (count: number) => {
      reader.onRead(count)
      return true
    },
  })
  handle.useUserBuffer(first)
}
