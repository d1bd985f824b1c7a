/** Binds listening sockets. */
import { once } from 'node:events'
import type { AddressInfo, ListenOptions, Server } from 'node:net'

/**
 * Resolves with the bound address. The host `::` accepts IPv4 too, and stands for `0.0.0.0` on a kernel without IPv6.
 * Errors: those of the socket.
 */
export async function bind(server: Server, options: ListenOptions): Promise<{ host: string; port: number }> {
  try {
    await once(server.listen(options), 'listening')
  } catch (error) {
    if (options.host !== '::' || (error as NodeJS.ErrnoException).code !== 'EAFNOSUPPORT') throw error
    return await bind(server, { ...options, host: '0.0.0.0' })
  }
  const { address, port } = server.address() as AddressInfo
  return { host: address, port }
}
