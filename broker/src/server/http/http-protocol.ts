/**
 * Accepts the connections of HTTP clients: programs, Prometheus, load balancers and browsers.
 *
 * The HTTP server is loaded on the first connection, so a broker without HTTP clients does not spend memory on it.
 */
import type { Socket } from 'node:net'
import { loadModule } from '../../runtime/load-module.ts'
import type { ClientConnection } from '../../service/request-context.ts'
import type { ProtocolServer } from '../broker-server.ts'
import type { ClientPort, ConnectionServer } from '../port/client-port.ts'
import type { HttpServerOptions } from './call-pipeline.ts'
import type { HttpServer } from './http-server.ts'

export class HttpProtocol implements ProtocolServer, ConnectionServer {
  readonly #options: HttpServerOptions
  #loading: Promise<HttpServer> | null = null
  #isDraining = false

  constructor(port: ClientPort, options: HttpServerOptions) {
    this.#options = options
    port.serve('http', this)
  }

  accept(socket: Socket, connection: ClientConnection): void {
    this.#loading ??= loadModule(() => import('./http-server.ts')).then(
      ({ HttpServer }) => new HttpServer(this.#options),
    )
    this.#loading.then(
      (server) => {
        if (this.#isDraining || socket.destroyed) socket.destroy()
        else server.accept(socket, connection)
      },
      (error: unknown) => {
        this.#loading = null
        this.#options.logger.error({ error }, 'failed to load the HTTP server')
        socket.destroy()
      },
    )
  }

  async drain(graceMs: number): Promise<boolean> {
    this.#isDraining = true
    return (await (await this.#loading)?.drain(graceMs)) ?? true
  }

  endConnections(): void {
    void this.#loading?.then((server) => server.endConnections())
  }

  close(): void {
    void this.#loading?.then((server) => server.close())
  }
}
