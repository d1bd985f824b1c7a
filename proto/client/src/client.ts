/**
 * The client: a connection to a cluster, established on first use. The producers and consumers of a process should
 * share one.
 */

import { tracingChannel } from 'node:diagnostics_channel'
import type { Socket } from 'node:net'
import {
  AdminService,
  BackupService,
  checkOptions,
  type ErrorName,
  FetchService,
  GroupsService,
  HealthService,
  KeysService,
  MetadataService,
  type OptionNames,
  ProduceService,
  QueueAdminService,
  QueuesService,
  type RpcMethod,
  SchemasService,
  StratalogError,
  type stratalog,
  TablesService,
  TransactionsService,
  VERSION,
} from '@stratalog/proto'
import { AbortScope } from '@stratalog/proto/waiting'
import { type RegistryTransport, retryRequest, SchemaRegistryClient } from '@stratalog/registry/client'
import { AdminClient } from './admin/admin-client.ts'
import { runInBackground } from './background.ts'
import { type CallOutcome, callAnyBroker } from './calls/any-broker-call.ts'
import { BrokerStream, type StreamHandlers } from './calls/broker-stream.ts'
import { GroupCaller } from './calls/group-call.ts'
import { lacksLeader } from './calls/retried-call.ts'
import type { ClientCallOptions, RpcCaller } from './calls/rpc-caller.ts'
import { type CallFailure, callOnce } from './calls/unary-call.ts'
import { type CloseOptions, closeTimeoutOf } from './closing-time.ts'
import { type BrokerAddress, formatAddress, fromEndpoint } from './connection/address.ts'
import { BrokerListRefresher } from './connection/broker-list.ts'
import type { ChannelKind } from './connection/connection.ts'
import { ConnectionPool } from './connection/connection-pool.ts'
import { connectData, DataConnection, type DataHandlers } from './connection/data-connection.ts'
import { HistoryTracker } from './connection/history-tracker.ts'
import { OutageReporter } from './connection/outage-reporter.ts'
import { type DescribeOptions, MetadataCache, type MetadataResponse } from './metadata-cache.ts'
import { Notices } from './notices.ts'
import { type ClientOptions, type ResolvedClientOptions, resolveClientOptions } from './options.ts'
import { type TopicMetadata, toTopicMetadata } from './topic-metadata.ts'

/** Tracing channel for calls, for OpenTelemetry and similar tools. The context gains `result` or `error` at the end. */
const CALL_TRACING = tracingChannel<{ path: string; request: unknown }>('stratalog:client:call')
const CALL_OPTIONS: OptionNames<ClientCallOptions> = { signal: true, timeoutMs: true, broker: true }

/**
 * Calls that are safe to retry on another broker. They are idempotent, except that a retry may waste one of the 2^53
 * producer ids.
 */
const IDEMPOTENT_CALLS: ReadonlySet<string> = new Set([
  AdminService.describeBalance.path,
  AdminService.describeBrokerConfig.path,
  AdminService.describeBucket.path,
  AdminService.describePartitions.path,
  AdminService.describeQuorum.path,
  AdminService.describeSites.path,
  AdminService.describeTopicConfig.path,
  AdminService.exportUsers.path,
  AdminService.listAcls.path,
  AdminService.listDeletedTopics.path,
  AdminService.listQuotas.path,
  AdminService.listUsers.path,
  ...Object.values(BackupService).map(({ path }) => path),
  FetchService.fetchRecords.path,
  FetchService.listOffsets.path,
  FetchService.planSplits.path,
  GroupsService.describeGroup.path,
  GroupsService.findCoordinator.path,
  GroupsService.listGroups.path,
  HealthService.check.path,
  KeysService.describeIndex.path,
  MetadataService.describeCluster.path,
  MetadataService.describeHosts.path,
  MetadataService.describeTopics.path,
  ProduceService.initProducerId.path,
  QueueAdminService.alterQueue.path,
  QueueAdminService.getJob.path,
  QueueAdminService.listDelayedJobs.path,
  QueueAdminService.listJobs.path,
  QueueAdminService.listQueues.path,
  QueuesService.answerJob.path,
  QueuesService.createQueue.path,
  QueuesService.describeQueue.path,
  QueuesService.peekJobs.path,
  SchemasService.export.path,
  SchemasService.import.path,
  TransactionsService.end.path,
  TransactionsService.init.path,
  TransactionsService.list.path,
  TablesService.heartbeat.path,
  TablesService.list.path,
])

/** A site that is lost delays the first response of a client by this long. */
const HISTORY_TIMEOUT_MS = 1000
/** A broker that is tried last may never be called again, although only it knows the leaders. */
const SILENT_MARK_MS = 10_000

/** The errors with which a call fails, unsent, when no connection to the broker can be established. */
const CONNECT_ERRORS: ReadonlySet<ErrorName> = new Set(['BROKER_NOT_AVAILABLE', 'REQUEST_TIMED_OUT'] as const)

/** Creates a client, which connects when first used. Errors: INVALID_CONFIG naming the option. */
export function createClient(options: ClientOptions = {}): Client {
  return new Client(resolveClientOptions(options))
}

/**
 * Created by {@link createClient}. `instanceof` also holds for clients from another installed copy of the same release.
 */
export class Client implements AsyncDisposable, RpcCaller {
  readonly options: ResolvedClientOptions
  readonly metadata: MetadataCache
  readonly admin: AdminClient
  readonly groups: GroupCaller
  /** The cluster's schema registry. */
  readonly schemas: SchemaRegistryClient
  /** Warnings about problems that no call reports. */
  readonly notices: Notices
  /** Tells the producers and serializers of this client when it has met another cluster, or a recovered one. */
  readonly history: Pick<HistoryTracker, 'changeCount' | 'onChange'>
  readonly #history: HistoryTracker
  readonly #outages: OutageReporter
  readonly #brokerList: BrokerListRefresher
  readonly #pool: ConnectionPool
  readonly #closing = new AbortController()
  /** The close functions of the producers that share this client. */
  readonly #dependentClosers = new Set<(options: CloseOptions) => Promise<void>>()
  readonly #streams = new Set<Pick<BrokerStream<unknown, unknown>, 'fail' | 'address'>>()
  /**
   * Called once this client is closed. An in-process broker keeps a list of clients to close before it stops, and this
   * function removes the client from that list.
   */
  readonly #unregisterFromTransport: () => void
  /** The broker that responded last, which is tried first. */
  #preferredBroker: BrokerAddress | null = null
  /** Brokers (`host:port`) whose last metadata response lacked a leader, least recently queried first. */
  readonly #brokersLackingLeaders = new Set<string>()
  /** Brokers with overdue responses, and when they were last marked, by `performance.now()`. */
  readonly #silentBrokers = new Map<string, number>()
  /** Brokers that last responded from the standby site, oldest first. */
  readonly #standbyBrokers = new Set<string>()

  constructor(options: ResolvedClientOptions) {
    this.options = options
    this.#pool = new ConnectionPool(options)
    this.notices = new Notices(options.logger)
    this.#outages = new OutageReporter(this.notices)
    this.metadata = new MetadataCache(
      (...request) => this.#describeTopics(...request),
      Math.random,
      options.metadataMaxAgeMs,
    )
    this.#brokerList = new BrokerListRefresher(this.metadata)
    this.#history = this.#newHistoryTracker()
    this.history = this.#history
    this.groups = new GroupCaller(this)
    this.admin = new AdminClient(this)
    this.schemas = new SchemaRegistryClient(clusterTransport(this))
    this.#unregisterFromTransport = options.transport?.closeFirst((closing) => this.close(closing)) ?? (() => undefined)
  }

  static [Symbol.hasInstance](value: unknown): boolean {
    if (typeof value !== 'object' || value === null) return false
    const { openStream, version } = value as Partial<Client>
    return typeof openStream === 'function' && version === VERSION
  }

  get version(): string {
    return VERSION
  }

  /** A signal that is aborted when this client is closed. */
  get closing(): AbortSignal {
    return this.#closing.signal
  }

  get closed(): boolean {
    return this.#closing.signal.aborted
  }

  /**
   * Calls a unary method.
   *
   * Without `broker`, the known brokers are tried in turn. The next one is tried when a broker is unreachable or slow
   * to connect. For calls that are safe to repeat, it is also tried when the connection breaks, or the broker is
   * shutting down or slow to respond.
   * Errors: any error that the broker returns; BROKER_NOT_AVAILABLE, NETWORK_EXCEPTION, REQUEST_TIMED_OUT, CANCELLED,
   * CLIENT_CLOSED.
   */
  call<RequestIn, RequestOut, ResponseIn, ResponseOut>(
    method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
    request: RequestIn,
    options: ClientCallOptions = {},
  ): Promise<ResponseOut> {
    try {
      checkOptions('a call', options, CALL_OPTIONS)
    } catch (error) {
      return Promise.reject(error)
    }
    if (!CALL_TRACING.hasSubscribers) return this.#call(method, request, options)
    return CALL_TRACING.tracePromise(() => this.#call(method, request, options), { path: method.path, request })
  }

  /**
   * Opens a stream to a broker on the channel for `purpose`; connects in the background. For a server-streaming
   * method, write the request and then call `end()`.
   *
   * @param handlers `onEnd` is called exactly once unless the caller closes the stream.
   * Throws CLIENT_CLOSED if the client is closed. All other errors go to `onEnd`.
   */
  openStream<RequestIn, RequestOut, ResponseIn, ResponseOut>(
    method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
    broker: BrokerAddress,
    purpose: Exclude<ChannelKind, 'call'>,
    handlers: StreamHandlers<ResponseOut>,
    options: { readonly writeBufferBytesMax?: number } = {},
  ): BrokerStream<RequestIn, ResponseOut> {
    const onEnd = (error: StratalogError | null): void => {
      this.#streams.delete(stream)
      handlers.onEnd(error)
    }
    const stream: BrokerStream<RequestIn, ResponseOut> = runInBackground(
      () =>
        new BrokerStream(
          this.#pool.get(broker, purpose),
          method,
          { ...handlers, onEnd },
          { onClose: () => this.#streams.delete(stream), ...options },
        ),
    )
    this.#streams.add(stream)
    const replacedError = this.#history.errorOf(broker)
    if (replacedError !== null) queueMicrotask(() => stream.fail(replacedError))
    return stream
  }

  /** Opens a data connection (a socket without gRPC) with a ticket from a fetch stream. The caller closes it. */
  openData(broker: BrokerAddress, ticket: Uint8Array, handlers: DataHandlers): DataConnection {
    return new DataConnection(broker, ticket, this.options, handlers)
  }

  /** Like {@link openData}, but for a produce stream. Returns the raw socket, to which the caller writes. */
  openDataSocket(broker: BrokerAddress, ticket: Uint8Array): Socket {
    return connectData(broker, ticket, this.options)
  }

  /**
   * Keeps the broker list current even if this client reads and writes no topic, in case the `bootstrap` brokers go
   * away.
   * @param topic any topic that this client's user may describe.
   */
  followBrokers(topic: string): void {
    if (this.options.transport === null) this.#brokerList.startRefreshing(topic)
  }

  /** Connects to a broker that will probably be needed soon; a failure is ignored. */
  prepare(broker: BrokerAddress, purpose: ChannelKind): void {
    if (!this.closed) this.#pool.connect(broker, purpose)
  }

  /** Marks a broker with overdue responses. Other brokers are tried first until it responds, or for a few seconds. */
  markUnresponsive(broker: BrokerAddress): void {
    this.#silentBrokers.set(formatAddress(broker), performance.now())
  }

  /** Returns how long ago the broker last sent anything to this client, in ms; 0 if there is no connection to it. */
  silentMs(broker: BrokerAddress): number {
    return this.#pool.silentMs(broker)
  }

  /**
   * Closes the producers that share this client, which deliver or fail their records (see Producer.close). Then fails
   * all other calls and streams with CLIENT_CLOSED and closes every channel. Nothing remains that keeps the process
   * alive.
   *
   * Close consumers first. Otherwise they stop without leaving their group, which then waits for their sessions to time
   * out.
   * @param options applies to the producers; a later call may shorten the timeout.
   */
  async close(options: CloseOptions = {}): Promise<void> {
    const timeoutMs = closeTimeoutOf(options)
    if (this.#dependentClosers.size > 0)
      await Promise.all(Array.from(this.#dependentClosers, (close) => close({ timeoutMs })))
    if (this.closed) return
    this.#closing.abort(new StratalogError('CLIENT_CLOSED'))
    this.#brokerList.close()
    this.#history.close()
    this.metadata.close()
    for (const stream of [...this.#streams]) stream.fail(new StratalogError('CLIENT_CLOSED'))
    this.#pool.close()
    this.#unregisterFromTransport()
  }

  /**
   * Registers a function that is called and awaited before this client closes. That function must not reject.
   * @returns a function that unregisters it.
   */
  closeFirst(close: (options: CloseOptions) => Promise<void>): () => void {
    this.#dependentClosers.add(close)
    return () => this.#dependentClosers.delete(close)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #call<RequestIn, RequestOut, ResponseIn, ResponseOut>(
    method: RpcMethod<RequestIn, RequestOut, ResponseIn, ResponseOut>,
    request: RequestIn,
    options: ClientCallOptions,
  ): Promise<ResponseOut> {
    const { broker: targetBroker, signal, timeoutMs = this.options.requestTimeoutMs } = options
    using abortController = new AbortScope(this.#closing.signal, signal)
    if (abortController.signal.aborted) throw abortController.signal.reason
    const startedMs = performance.now()
    const deadlineMs = startedMs + timeoutMs
    const isRepeatable = IDEMPOTENT_CALLS.has(method.path)
    const callBrokers = () =>
      callAnyBroker(
        targetBroker === undefined ? this.#candidates() : [targetBroker],
        async (broker, attemptSignal, mayBegin) => {
          const remainingMs = deadlineMs - performance.now()
          const replacedError = this.#history.errorOf(broker)
          if (replacedError !== null) return { error: replacedError, sent: false }
          const connections = this.#pool.get(broker, 'call')
          const result = await callOnce(connections, method, request, remainingMs, attemptSignal, mayBegin)
          const history = historyIn(result)
          const error = history && (await this.#history.check(broker, history))
          if (error) return { error, sent: false }
          // The broker may be cut off from the others, so a retry begins elsewhere.
          if (targetBroker === undefined && lacksLeader(method.path, result))
            this.#markLackingLeaders(formatAddress(broker))
          return result
        },
        {
          repeatable: isRepeatable,
          mayTryAnother: (failure) => mayTryAnother(failure, isRepeatable),
          signal: abortController.signal,
        },
      )
    let outcome = await callBrokers()
    // If the session has expired, retry once with a new token. Do not retry if the broker was already executing the
    // call, because it may have taken effect.
    const hasExpired =
      'error' in outcome && outcome.error.code === 'SESSION_ENDED' && !outcome.error.metadata['inFlight']
    if (hasExpired) outcome = await callBrokers()
    const isReferred = targetBroker === undefined && 'error' in outcome && refersToOtherBrokers(outcome.error)
    const mayAskForBrokers = isReferred && method.path !== MetadataService.describeCluster.path
    if (mayAskForBrokers && (await this.#learnBrokers(abortController.signal, deadlineMs)))
      outcome = await callBrokers()
    if (targetBroker === undefined && !abortController.signal.aborted) this.#trackOutage(outcome, startedMs)
    if ('error' in outcome) throw outcome.error
    if (targetBroker === undefined && outcome.broker !== undefined) {
      this.#preferredBroker = outcome.broker
      if (this.#silentBrokers.size > 0) this.#silentBrokers.delete(formatAddress(outcome.broker))
    }
    return outcome.response
  }

  /** Asks for the cluster's brokers if the client knows only those of `bootstrap`. Returns whether it has learned any. */
  async #learnBrokers(signal: AbortSignal, deadlineMs: number): Promise<boolean> {
    if (this.metadata.brokers.length > 0 || this.options.transport !== null) return false
    const options = { signal, timeoutMs: Math.max(1, Math.ceil(deadlineMs - performance.now())) }
    // The caller reports the error of its own call instead.
    const response = await this.call(MetadataService.describeCluster, {}, options).catch(() => null)
    const brokers = (response?.brokers ?? []).flatMap(({ endpoint }) => fromEndpoint(endpoint) ?? [])
    this.metadata.setBrokers(brokers)
    return brokers.length > 1
  }

  #newHistoryTracker(): HistoryTracker {
    const tracker = new HistoryTracker({
      bootstrap: this.options.bootstrap,
      brokers: () => this.metadata.brokers,
      notices: this.notices,
      describe: async (broker) => {
        if (this.closed) return null
        const connections = this.#pool.get(broker, 'call')
        return historyIn(
          await callOnce(connections, MetadataService.describeHistory, {}, HISTORY_TIMEOUT_MS, this.#closing.signal),
        )
      },
      onReplaced: (broker, { message }) => {
        // Batches in flight may have been written.
        const error = new StratalogError('NETWORK_EXCEPTION', message)
        for (const stream of [...this.#streams])
          if (formatAddress(stream.address) === formatAddress(broker)) stream.fail(error)
      },
    })
    tracker.onChange(() => this.metadata.forgetLeaders())
    return tracker
  }

  #trackOutage(outcome: CallOutcome<unknown>, startedMs: number): void {
    if ('response' in outcome || outcome.sent) this.#outages.onReached()
    else if (CONNECT_ERRORS.has(outcome.error.code)) this.#outages.onUnreachable(outcome.error, startedMs)
  }

  /**
   * Returns the brokers in the order to try them: the last broker that responded, the bootstrap addresses, then the
   * rest of the cluster. Brokers whose metadata lacked a leader are moved to the end, followed by brokers with overdue
   * responses.
   */
  #candidates(): readonly BrokerAddress[] {
    const preferred = this.#preferredBroker === null ? [] : [this.#preferredBroker]
    const byName = new Map<string, BrokerAddress>()
    const standbys = [...this.#standbyBrokers]
    const rankOf = (broker: BrokerAddress): number => standbys.indexOf(formatAddress(broker))
    const bootstrap = this.options.bootstrap.toSorted((a, b) => rankOf(a) - rankOf(b))
    for (const broker of [...preferred, ...bootstrap, ...this.metadata.brokers]) {
      byName.getOrInsert(formatAddress(broker), broker)
    }
    for (const [name, markedMs] of this.#silentBrokers) {
      if (performance.now() - markedMs > SILENT_MARK_MS) this.#silentBrokers.delete(name)
    }
    for (const demotedBrokers of [this.#brokersLackingLeaders, this.#silentBrokers]) {
      for (const name of demotedBrokers.keys()) {
        const broker = byName.get(name)
        if (broker === undefined || !byName.delete(name)) demotedBrokers.delete(name)
        else byName.set(name, broker)
      }
    }
    return [...byName.values()]
  }

  async #describeTopics(
    topics: readonly string[],
    signal: AbortSignal,
    { partitions = [], ...options }: DescribeOptions = {},
  ): Promise<MetadataResponse> {
    const request = { topics: [...topics], partitions: [...partitions], ...options }
    const response = await this.call(MetadataService.describeTopics, request, { signal })
    const described = response.topics.map((topic) => [topic.name, toTopicMetadata(topic)] as const)
    this.#trackMissingLeaders(described.map(([, topicOrError]) => topicOrError))
    this.#trackSite(response.isStandby)
    return {
      topics: new Map(described),
      brokers: response.brokers.map(fromEndpoint).filter((broker) => broker !== null),
      racks: new Map(response.brokers.map(({ brokerId, rack }) => [brokerId, rack])),
    }
  }

  /**
   * Leaves a standby broker for the next one in `bootstrap`, because it forwards calls across the link between the sites.
   * Each broker is left only once, so a client that lists or reaches only the standby site stays there.
   */
  #trackSite(isStandby: boolean): void {
    if (this.#preferredBroker === null) return
    const name = formatAddress(this.#preferredBroker)
    if (!isStandby) this.#standbyBrokers.delete(name)
    else if (!this.#standbyBrokers.has(name)) {
      this.#standbyBrokers.add(name)
      this.#preferredBroker = null
    }
  }

  /**
   * Tracks whether the responding broker knew all leaders. If it did not, it may be partitioned from the cluster, so
   * other brokers are tried first next time.
   */
  #trackMissingLeaders(topics: readonly (TopicMetadata | StratalogError)[]): void {
    if (this.#preferredBroker === null) return
    const name = formatAddress(this.#preferredBroker)
    this.#brokersLackingLeaders.delete(name)
    const isComplete = topics.every((topic) =>
      topic instanceof StratalogError ? !topic.retriable : topic.partitions.every(({ leader }) => leader !== null),
    )
    if (!isComplete) this.#markLackingLeaders(name)
  }

  /** Moves the broker to the end of the candidates. */
  #markLackingLeaders(name: string): void {
    this.#brokersLackingLeaders.delete(name)
    this.#brokersLackingLeaders.add(name)
  }
}

function historyIn(outcome: CallOutcome<unknown>): stratalog.v1.History | null {
  return 'response' in outcome
    ? ((outcome.response as { history?: stratalog.v1.History | null }).history ?? null)
    : null
}

function mayTryAnother({ error, sent }: CallFailure, isRepeatable: boolean): boolean {
  const { code } = error
  if (!sent) return CONNECT_ERRORS.has(code) || code === 'BROKER_NOT_TRUSTED'
  return refersToOtherBrokers(error) || (isRepeatable && (code === 'NETWORK_EXCEPTION' || code === 'SHUTTING_DOWN'))
}

/** Whether the broker has not executed the call, because its metadata is stale or it cannot change the metadata. */
function refersToOtherBrokers({ code, metadata }: StratalogError): boolean {
  return code === 'NOT_CONTROLLER' || (code === 'BROKER_NOT_AVAILABLE' && metadata['reason'] === 'METADATA_STALE')
}

/** Sends schema registry requests to the client's own cluster, over its gRPC connections and with its credentials. */
function clusterTransport(client: RpcCaller): RegistryTransport {
  return (request, { signal, timeoutMs = client.options.requestTimeoutMs }) =>
    retryRequest(request, { signal, timeoutMs }, async (remainingMs) => {
      const { body } = await client.call(SchemasService.call, request, { signal, timeoutMs: remainingMs })
      return body
    })
}
