/**
 * Closes a connection gracefully, after pending writes.
 *
 * Further input is read and discarded for up to five seconds. Unread input would make the operating system reset the
 * connection, and the reset would overtake the last responses.
 */
import type { Socket } from 'node:net'

const LINGER_MS = 5000

/** @param afterMs delays the close, because some clients drop a response that arrives together with the close. */
export function endConnection(socket: Socket, afterMs = 0): void {
  const timers = [setTimeout(() => socket.destroy(), afterMs + LINGER_MS).unref()]
  if (afterMs === 0) socket.end()
  else timers.push(setTimeout(() => socket.end(), afterMs).unref())
  socket.once('close', () => timers.forEach(clearTimeout))
  socket.resume()
}
