/**
 * The standard health service (grpc.health.v1). A client checks one service by its name, or the whole broker by
 * the empty name.
 *
 * All names share one state: SERVING from readiness until shutdown begins, except while the metadata is stale or the
 * disk has a fault. A failed partition does not change the state, because the broker still serves its other partitions.
 * DescribeCluster reports unavailable partitions instead.
 */
import { type grpc, HealthService, StratalogError } from '@stratalog/proto'
import type { OutboundStream } from '../stream-call.ts'
import type { GrpcServer } from './grpc-server.ts'

type HealthResponse = grpc.health.v1.HealthCheckResponse.$Properties
type Request = grpc.health.v1.HealthCheckRequest

const SERVING = 1
const NOT_SERVING = 2
const SERVICE_UNKNOWN = 3
const RESPONSE_BYTES = 8

export class Health {
  readonly #services: ReadonlySet<string>
  readonly #watches = new Map<OutboundStream<HealthResponse>, string>()
  #isServing = false

  /** @param services full names, such as `stratalog.v1.Produce`. */
  constructor(services: readonly string[]) {
    this.#services = new Set(['', 'grpc.health.v1.Health', ...services])
  }

  setServing(isServing: boolean): void {
    if (this.#isServing === isServing) return
    this.#isServing = isServing
    for (const [stream, service] of this.#watches) stream.write({ status: this.#statusOf(service) }, RESPONSE_BYTES)
  }

  endWatches(): void {
    for (const stream of this.#watches.keys()) stream.fail(new StratalogError('SHUTTING_DOWN'))
  }

  bind(server: GrpcServer): void {
    server.unary(HealthService.check, (request) => this.#check(request))
    server.serverStream(HealthService.watch, (request, stream) => this.#watch(request, stream))
  }

  #check(request: Request): HealthResponse {
    const status = this.#statusOf(request.service)
    if (status !== SERVICE_UNKNOWN) return { status }
    const known = [...this.#services].filter((name) => name !== '').join(', ')
    const text = `there is no service ${JSON.stringify(request.service)}; there are ${known}`
    throw new StratalogError('UNKNOWN_SERVICE', text)
  }

  #watch(request: Request, stream: OutboundStream<HealthResponse>): void {
    this.#watches.set(stream, request.service)
    stream.onClose(() => this.#watches.delete(stream))
    stream.write({ status: this.#statusOf(request.service) }, RESPONSE_BYTES)
  }

  #statusOf(service: string): number {
    if (!this.#services.has(service)) return SERVICE_UNKNOWN
    return this.#isServing ? SERVING : NOT_SERVING
  }
}
