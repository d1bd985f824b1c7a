/** Schemas, a command runner and a registry proxy for the tests of the CLI's schema support. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { type CommandResult, runCommand } from '../run-command.ts'

export const MONEY_PROTO = 'syntax = "proto3"; package shop; message Money { int64 cents = 1; }'
export const ORDER_PROTO = `syntax = "proto3"; package shop; import "money.proto";
  message Order { string id = 1; Money price = 2; } message Refund { int64 order = 1; }`

export function avroRecord(name: string, ...fields: readonly object[]): string {
  return JSON.stringify({ type: 'record', name, fields: [{ name: 'id', type: 'long' }, ...fields] })
}

/** Runs commands against one broker. Arguments are split at spaces. */
export class Cli {
  readonly bootstrap: string
  readonly registryUrl: string

  constructor(bootstrap: string) {
    this.bootstrap = bootstrap
    this.registryUrl = `http://${bootstrap}`
  }

  run(args: string, input: Buffer | string = '', env: Record<string, string> = {}): Promise<CommandResult> {
    return runCommand(args.split(' '), { bootstrap: this.bootstrap, input, env })
  }

  /** Asserts that the command succeeds, and returns its output. */
  async text(args: string, input: Buffer | string = ''): Promise<string> {
    const { status, stdout, stderr } = await this.run(args, input)
    assert.equal(status, 0, `${args}: ${stderr}`)
    return String(stdout)
  }

  async json(args: string, input = ''): Promise<ReturnType<typeof JSON.parse>> {
    return JSON.parse(await this.text(`${args} --output json`, input))
  }

  /** Asserts that the command fails with this status and message, and returns its output. */
  async fails(args: string, input: string, status: number, message: RegExp): Promise<string> {
    const result = await this.run(args, input)
    assert.equal(result.status, status, `${args}: ${result.stderr}`)
    assert.match(result.stderr, message)
    return String(result.stdout)
  }
}

type Reply = readonly [status: number, body: unknown]
/** @param request the method and the path. Undefined forwards the request. */
type Interceptor = (request: string, forward: () => Promise<Reply>) => Promise<Reply | undefined> | Reply | undefined

/** Forwards requests to a registry, and lets a test change or delay the responses. */
export class RegistryProxy {
  readonly requests: IncomingMessage[] = []
  intercept: Interceptor = () => undefined
  readonly #server: Server

  static async start(target: string): Promise<RegistryProxy> {
    const proxy = new RegistryProxy(target)
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening')
    return proxy
  }

  private constructor(target: string) {
    this.#server = createServer(async (request, response) => {
      this.requests.push(request)
      const { method = '', url = '' } = request
      const body = (await text(request)) || null
      const forward = async (): Promise<Reply> => {
        const reply = await fetch(target + url, { method, body, headers: { 'content-type': 'application/json' } })
        return [reply.status, await reply.json()]
      }
      const [status, json] = (await this.intercept(`${method} ${url}`, forward)) ?? (await forward())
      response.writeHead(status).end(JSON.stringify(json))
    })
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  [Symbol.dispose](): void {
    this.#server.close()
    this.#server.closeAllConnections()
  }
}
