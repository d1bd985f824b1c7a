/** Group calls for tests: finds the group's coordinator through any broker, and retries transient errors. */
import { GroupsService, isStratalogError, type RpcMethod, type stratalog } from '@stratalog/proto'
import { WireClient } from './wire-client.ts'

const DEADLINE_MS = 60_000
const RETRY_BACKOFF_MS = 20

/** A group's coordinator. */
export interface FoundCoordinator {
  readonly brokerId: number
  readonly address: string
}

export class GroupsClient implements Disposable {
  readonly #bootstrap: readonly string[]
  readonly #connections = new Map<string, WireClient>()
  readonly #coordinators = new Map<string, FoundCoordinator>()

  /** @param bootstrap the `HOST:PORT` of brokers, at least one of which is up */
  constructor(bootstrap: readonly string[]) {
    this.#bootstrap = bootstrap
  }

  /** A group's coordinator, according to the first broker that responds. */
  coordinatorOf(groupId: string): Promise<FoundCoordinator> {
    return this.#withRetries(() => this.#find(groupId))
  }

  /** Calls the coordinator. Retries transient errors for up to a minute. */
  call<RequestIn extends { groupId?: string | null }, RequestOut, ResponseIn, ResponseOut>(
    method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
    request: RequestIn & { readonly groupId: string },
  ): Promise<ResponseOut> {
    const { groupId } = request
    return this.#withRetries(async () => {
      const known = this.#coordinators.get(groupId) ?? (await this.#find(groupId))
      this.#coordinators.set(groupId, known)
      try {
        return await this.connection(known.address).call(method, request)
      } catch (error) {
        this.#coordinators.delete(groupId)
        throw error
      }
    })
  }

  heartbeat(
    request: stratalog.v1.GroupHeartbeatRequest.$Properties & { readonly groupId: string },
  ): Promise<stratalog.v1.GroupHeartbeatResponse> {
    return this.call(GroupsService.heartbeat, request)
  }

  connection(address: string): WireClient {
    const known = this.#connections.get(address)
    if (known !== undefined) return known
    const client = new WireClient(address, {
      'grpc.initial_reconnect_backoff_ms': 50,
      'grpc.max_reconnect_backoff_ms': 100,
    })
    this.#connections.set(address, client)
    return client
  }

  [Symbol.dispose](): void {
    for (const client of this.#connections.values()) client[Symbol.dispose]()
  }

  async #find(groupId: string): Promise<FoundCoordinator> {
    let failure: unknown
    for (const address of this.#bootstrap) {
      try {
        const { coordinator } = await this.connection(address).call(GroupsService.findCoordinator, { groupId })
        const { leaderId, endpoint } = coordinator!
        return { brokerId: leaderId!, address: `${endpoint!.host}:${endpoint!.port}` }
      } catch (error) {
        failure = error
      }
    }
    throw failure
  }

  async #withRetries<Result>(attempt: () => Promise<Result>): Promise<Result> {
    const deadlineMs = performance.now() + DEADLINE_MS
    for (;;) {
      try {
        return await attempt()
      } catch (error) {
        // Any error other than a StratalogError is a broken connection.
        if (isStratalogError(error) && !error.retriable) throw error
        if (performance.now() >= deadlineMs) throw error
      }
      await new Promise((resolve) => setTimeout(resolve, RETRY_BACKOFF_MS))
    }
  }
}
