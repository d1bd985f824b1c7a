/** Calls and serves the probes of brokers over the IPC channel between a host's supervisor and one of its processes. */
import type { HostProbes } from '@stratalog/broker'
import { messageOf, StratalogError } from '@stratalog/proto'

interface Endpoint {
  send?(message: object, callback: (error: Error | null) => void): unknown
  on(event: 'message', listener: (message: Message) => void): unknown
}

type MetricsFormat = Parameters<HostProbes['readMetrics']>[0]
type Message =
  /** Without a format, it asks for readiness. */
  | { readonly kind: 'probe'; readonly id: number; readonly format?: MetricsFormat }
  | { readonly kind: 'probed'; readonly id: number; readonly result?: unknown; readonly error?: string }

export class ProbeChannel implements HostProbes {
  /** Answers the other side's probes; null until it is ready to. */
  served: HostProbes | null = null
  readonly #endpoint: Endpoint
  readonly #timeoutMs: number
  readonly #pending = new Map<number, (response: Message & { readonly kind: 'probed' }) => void>()
  #lastId = 0

  /** @param timeoutMs after which a call fails with BROKER_NOT_AVAILABLE. */
  constructor(endpoint: Endpoint, timeoutMs: number) {
    this.#endpoint = endpoint
    this.#timeoutMs = timeoutMs
    endpoint.on('message', (message: Message) => {
      if (message.kind === 'probe') void this.#respond(message.id, message.format)
      else if (message.kind === 'probed') this.#pending.get(message.id)?.(message)
    })
  }

  readMetrics(format: MetricsFormat): ReturnType<HostProbes['readMetrics']> {
    return this.#call(format)
  }

  notReadyReason(): Promise<string | null> {
    return this.#call(undefined)
  }

  #call<Result>(format: MetricsFormat | undefined): Promise<Result> {
    const id = ++this.#lastId
    return new Promise((resolve, reject) => {
      const settle = ({ result, error }: { readonly result?: unknown; readonly error?: string }): void => {
        clearTimeout(timer)
        this.#pending.delete(id)
        if (error === undefined) resolve(result as Result)
        else reject(new StratalogError('BROKER_NOT_AVAILABLE', `the host's processes cannot be probed: ${error}`))
      }
      const timer = setTimeout(settle, this.#timeoutMs, { error: `no response within ${this.#timeoutMs} ms` }).unref()
      this.#pending.set(id, settle)
      this.#endpoint.send?.({ kind: 'probe', id, format }, (error) => error && settle({ error: error.message }))
    })
  }

  async #respond(id: number, format: MetricsFormat | undefined): Promise<void> {
    const { served } = this
    const probe = format === undefined ? served?.notReadyReason() : served?.readMetrics(format)
    const response = await probe?.then(
      (result) => ({ result }),
      (error: unknown) => ({ error: messageOf(error) }),
    )
    this.#endpoint.send?.({ kind: 'probed', id, ...(response ?? { error: 'it is starting' }) }, () => undefined)
  }
}
