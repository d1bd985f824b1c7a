/**
 * A TCP proxy between the brokers that injects network faults. Each direction of a link can have a rule that describes
 * its fault. Without rules the proxy is transparent. The first frame of a connection (the hello) identifies the broker
 * that opened it.
 */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { invariant } from '@stratalog/proto'
import { LinkPump } from './link-pump.ts'
import type { LinkFault, LinkRule } from './link-rules.ts'
import { helloBrokerId } from './peer-hello.ts'

export interface ProxyTarget {
  readonly brokerId: number
  /** The port on which the proxy accepts connections for this broker; 0 selects a free port. */
  readonly listenPort: number
  /** The broker's own peer port. */
  readonly port: number
}

interface Listener {
  readonly server: Server
  target: ProxyTarget
}

const HOST = '127.0.0.1'
const NO_RULE: LinkRule = {}

export class FaultProxy {
  readonly #listeners: Listener[] = []
  /** Each pump forwards the bytes of one direction of one connection. */
  readonly #pumps = new Set<LinkPump>()
  readonly #sockets = new Set<Socket>()
  #rules = new Map<string, LinkRule>()

  static async start(targets: readonly ProxyTarget[]): Promise<FaultProxy> {
    const proxy = new FaultProxy()
    for (const target of targets) await proxy.#listen(target)
    return proxy
  }

  portOf(brokerId: number): number {
    return (this.#listenerOf(brokerId).server.address() as AddressInfo).port
  }

  /** New connections to the port of broker `from` follow the rules for broker `to`. */
  renameTarget(from: number, to: number): void {
    const listener = this.#listenerOf(from)
    listener.target = { ...listener.target, brokerId: to }
  }

  /** Replaces all rules. If a link has several, the last one applies. */
  setRules(faults: readonly LinkFault[]): void {
    this.#rules = new Map(faults.map(({ from, to, rule }) => [`${from}>${to}`, rule]))
    for (const pump of this.#pumps) pump.forwardDue()
  }

  async close(): Promise<void> {
    for (const { server } of this.#listeners) server.close()
    for (const socket of this.#sockets) socket.destroy()
    await Promise.all(this.#listeners.map(({ server }) => server.listening && once(server, 'close')))
  }

  #listenerOf(brokerId: number): Listener {
    const listener = this.#listeners.find(({ target }) => target.brokerId === brokerId)
    invariant(listener !== undefined, () => `broker ${brokerId} is not a target of the proxy`)
    return listener
  }

  async #listen(target: ProxyTarget): Promise<void> {
    const server = createServer({ noDelay: true }, (socket) => this.#accept(socket, listener.target))
    const listener: Listener = { server, target }
    server.listen(target.listenPort, HOST)
    await once(server, 'listening')
    this.#listeners.push(listener)
  }

  #accept(client: Socket, target: ProxyTarget): void {
    this.#track(client)
    let hello = Buffer.alloc(0)
    const onData = (bytes: Buffer): void => {
      hello = Buffer.concat([hello, bytes])
      const source = helloBrokerId(hello)
      // 'more' means that the hello is not complete yet.
      if (source === 'more') return
      client.off('data', onData)
      if (source === 'unknown') client.destroy()
      else this.#forward(client, source, target, hello)
    }
    client.on('data', onData)
  }

  #forward(client: Socket, source: number, target: ProxyTarget, hello: Buffer): void {
    const outbound = (): LinkRule => this.#rules.get(`${source}>${target.brokerId}`) ?? NO_RULE
    const inbound = (): LinkRule => this.#rules.get(`${target.brokerId}>${source}`) ?? NO_RULE
    if (outbound().isRefused === true || inbound().isRefused === true) {
      client.destroy()
      return
    }
    const server = connect({ host: HOST, port: target.port, noDelay: true })
    this.#track(server)
    const pumps = [new LinkPump(client, server, outbound), new LinkPump(server, client, inbound)]
    for (const pump of pumps) this.#pumps.add(pump)
    let openCount = 2
    for (const socket of [client, server]) {
      socket.once('close', () => {
        if (--openCount === 0) for (const pump of pumps) this.#pumps.delete(pump)
      })
    }
    pumps[0]!.enqueue(hello)
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket)
    socket.on('error', () => socket.destroy())
    socket.once('close', () => this.#sockets.delete(socket))
  }
}
