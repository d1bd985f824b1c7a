/** Joins this broker to its cluster at startup, and serves the requests of other brokers that join. */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { BrokerRegistration } from '../controller/commands.ts'
import type { ControllerClient } from '../controller/controller-client.ts'
import { METADATA_PARTITION, METADATA_TOPIC_ID } from '../metadata/metadata-topic.ts'
import type { PeerAddress } from '../peer/peer-network.ts'
import { addressesOf, type ForeignPeer, type PeerIdentity, type PeerRoute } from '../peer/peer-network.ts'
import type { PeerRequestType } from '../peer/peer-requests.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import { sleepOn } from '../runtime/clock.ts'
import type { BrokerContext } from './broker-context.ts'
import { type JoinPlan, planJoin } from './join-plan.ts'
import { nullOnError } from './leader-requests.ts'
import { assertJoinable } from './level-migrator.ts'
import {
  type PeerRegistrationResponse,
  REGISTER,
  RENEW_METADATA_REPLICA,
  WHO_AM_I,
  type WhoAmIResponse,
} from './peer-requests.ts'

const RETRY_INTERVAL_MS = 250
/**
 * How long DUPLICATE_BROKER_REGISTRATION is retried. This exceeds the time that brokers need to detect an exited
 * process.
 */
const DUPLICATE_WAIT_MS = 10_000
/** Retry rounds between two warnings, which take about five seconds. Each round tries all addresses. */
const ROUNDS_PER_WARNING = 20

/** Non-retriable errors that are retried anyway, because they may be transient or specific to one address. */
const POSSIBLY_TRANSIENT_ERRORS: ReadonlySet<string> = new Set([
  'DUPLICATE_BROKER_REGISTRATION',
  'INCONSISTENT_CLUSTER_ID',
])

/**
 * Registers this broker at every start, through any broker that responds, and retries until the cluster accepts it.
 *
 * A non-retriable error is final, with three exceptions:
 * - BROKER_DECOMMISSIONED is not final if it comes from a site that a promotion has replaced (removal-notice.ts).
 * - INCONSISTENT_CLUSTER_ID is final only if all addresses return it, because one address may have been reassigned to
 *   another cluster.
 * - DUPLICATE_BROKER_REGISTRATION is retried for a while. The id may be held by this broker's previous process, and
 *   other brokers may not have detected yet that the process exited.
 */
export class RegistrationClient {
  readonly #context: Pick<BrokerContext, 'clock' | 'logger' | 'requests'>
  readonly #addresses: () => readonly PeerAddress[]
  readonly #isRemovalValid: (reason: string) => boolean
  #closeReason: StratalogError | null = null

  /** @param addresses the brokers to try, in turn. */
  constructor(
    context: Pick<BrokerContext, 'clock' | 'logger' | 'requests'>,
    addresses: () => readonly PeerAddress[],
    isRemovalValid: (reason: string) => boolean = () => true,
  ) {
    this.#context = context
    this.#addresses = addresses
    this.#isRemovalValid = isRemovalValid
  }

  /**
   * Resolves when the broker is registered.
   *
   * @param localSender called before each round of attempts. If this broker leads the metadata log, it returns a
   * function that registers the broker without a network request. Otherwise it returns null.
   * Errors: INCONSISTENT_CLUSTER_ID, DUPLICATE_BROKER_REGISTRATION and other non-retriable errors; SHUTTING_DOWN.
   */
  register(
    request: BrokerRegistration,
    localSender: () => (() => Promise<PeerRegistrationResponse>) | null = () => null,
  ): Promise<PeerRegistrationResponse> {
    return this.#sendWithRetries(REGISTER, request, localSender)
  }

  /**
   * Asks the cluster to replace this broker's replica of the metadata log, after the broker has failed to open it.
   * Returns the generation number of the new replica.
   * Errors: PARTITION_DAMAGED if there is no other replica; other non-retriable errors; SHUTTING_DOWN.
   */
  async renewMetadataReplica(lost: ReplicaId): Promise<number> {
    return (await this.#sendWithRetries(RENEW_METADATA_REPLICA, lost, () => null)).generation
  }

  /** Stops the retries. Requests in progress then reject with `reason`. */
  close(reason: StratalogError = new StratalogError('SHUTTING_DOWN')): void {
    this.#closeReason ??= reason
  }

  async #sendWithRetries<Request, Response>(
    type: PeerRequestType<Request, Response>,
    request: Request,
    localSender: () => (() => Promise<Response>) | null,
  ): Promise<Response> {
    const { clock, requests } = this.#context
    let duplicateSinceMs: number | null = null
    for (let round = 1; ; round++) {
      const errors: StratalogError[] = []
      const sendLocally = localSender()
      const attempts =
        sendLocally === null
          ? this.#addresses().map((address) => () => requests.sendToAddress(address, type, request))
          : [sendLocally]
      for (const attempt of attempts) {
        if (this.#closeReason !== null) throw this.#closeReason
        try {
          return await attempt()
        } catch (error) {
          if (!isStratalogError(error) || this.#isFinal(error)) throw error
          errors.push(error)
        }
      }
      if (this.#closeReason !== null) throw this.#closeReason
      const duplicate = errors.find(({ code }) => code === 'DUPLICATE_BROKER_REGISTRATION')
      duplicateSinceMs = duplicate === undefined ? null : (duplicateSinceMs ?? clock.monotonicMs())
      if (duplicate !== undefined && clock.monotonicMs() - duplicateSinceMs! >= DUPLICATE_WAIT_MS) throw duplicate
      const [first] = errors
      if (first !== undefined && errors.every(({ code }) => code === 'INCONSISTENT_CLUSTER_ID')) throw first
      if (round % ROUNDS_PER_WARNING === 1) this.#warn(errors)
      await sleepOn(clock, RETRY_INTERVAL_MS)
    }
  }

  #isFinal({ code, message, retriable }: StratalogError): boolean {
    if (code === 'BROKER_DECOMMISSIONED') return this.#isRemovalValid(message)
    return !retriable && !POSSIBLY_TRANSIENT_ERRORS.has(code)
  }

  #warn(errors: readonly StratalogError[]): void {
    const isRefused = errors.some(({ code }) => POSSIBLY_TRANSIENT_ERRORS.has(code) || code === 'NOT_ENOUGH_REPLICAS')
    const reasons = errors.map(({ message }) => message)
    const { logger } = this.#context
    const hint = 'In an existing cluster, a controller with an empty data directory does not vote until it has joined.'
    if (isRefused) logger.warn({ reasons }, "waiting for the cluster to accept this broker's registration")
    else logger.warn({ reasons, hint }, 'waiting for the controllers: a majority of them must be up')
  }
}

type Context = Pick<BrokerContext, 'clock' | 'logger' | 'image' | 'requests'>

export interface ClusterJoinerOptions {
  readonly identity: () => PeerIdentity
  /** The cluster's initial controllers and their peer addresses, from the settings. */
  readonly controllers: ReadonlyMap<number, PeerAddress>
  /** Peer addresses of brokers of a cluster to join, from the settings. */
  readonly join: readonly PeerAddress[]
  readonly rack: string
  /** The setting `broker.site`; absent for none. */
  readonly site?: string | undefined
  /** The address advertised to clients. */
  readonly clientAddress: PeerAddress
  /** The address advertised to brokers. */
  readonly peerAddress: PeerAddress
  /** The known addresses of other brokers, by id. */
  readonly addresses: () => ReadonlyMap<number, PeerRoute>
  /** Called when the registration of a broker of another cluster is refused. */
  readonly onForeignPeer: (peer: ForeignPeer) => void
  /** Whether a BROKER_DECOMMISSIONED with this message ends the registration. */
  readonly isRemovalValid: (reason: string) => boolean
}

const NO_ROUTES: ReadonlyMap<number, PeerRoute> = new Map()

export class ClusterJoiner {
  readonly #context: Context
  readonly #options: ClusterJoinerOptions
  readonly #client: RegistrationClient
  #lastRegistration = { metadataOffset: 0, peers: NO_ROUTES }

  /** @param controller returns the controller client; throws LEADER_NOT_AVAILABLE while this broker starts. */
  constructor(context: Context, options: ClusterJoinerOptions, controller: () => ControllerClient) {
    this.#context = context
    this.#options = options
    this.#client = new RegistrationClient(context, () => this.#addresses(), options.isRemovalValid)
    const { requests, image } = context
    const { identity, addresses, peerAddress } = options
    requests.serve(WHO_AM_I, (_, { brokerId }) => ({
      clusterId: identity().clusterId,
      foundingId: identity().foundingId,
      directoryId: image().brokers.get(brokerId)?.directoryId ?? null,
      controllerIds: image().controllers.map((each) => each.brokerId),
    }))
    const register = async (
      registration: BrokerRegistration,
      from: PeerIdentity,
    ): Promise<PeerRegistrationResponse> => {
      this.#assertFoundingIdKnown(from)
      const response = await controller()
        .registerBroker(registration, from.featureLevelMax)
        .catch((error: unknown) => {
          // The handshake cannot detect a broker of another cluster until this broker has stored its own cluster id.
          if (isStratalogError(error, 'INCONSISTENT_CLUSTER_ID')) {
            options.onForeignPeer({
              brokerId: from.brokerId,
              reason: error.message,
              isDialled: false,
              hasOtherFoundingId: false,
            })
          }
          throw error
        })
      const { foundingId, brokerId } = identity()
      return { ...response, foundingId, peers: [...new Map(addresses()).set(brokerId, peerAddress)] }
    }
    requests.serve(REGISTER, register)
    requests.serve(RENEW_METADATA_REPLICA, async (lostReplica, from) => {
      this.#assertFoundingIdKnown(from)
      return { generation: await controller().renewReplica(METADATA_TOPIC_ID, METADATA_PARTITION, lostReplica) }
    })
  }

  /**
   * Peer addresses from the registration response. Once the local metadata includes that registration, only those of
   * initial controllers that have yet to register, because one of them may lead the metadata log.
   */
  get registrationRoutes(): ReadonlyMap<number, PeerRoute> {
    const { metadataOffset, peers } = this.#lastRegistration
    const image = this.#context.image()
    if (image.metadataOffset < metadataOffset) return peers
    const controllerIds = image.controllers.map(({ brokerId }) => brokerId)
    return new Map([...peers].filter(([id]) => controllerIds.includes(id) && !image.brokers.has(id)))
  }

  /** Whether the address of at least one other broker is known. */
  get knowsOtherBrokers(): boolean {
    return this.#addresses().length > 0
  }

  /**
   * Decides how this broker enters the metadata quorum. Errors: see {@link planJoin} and {@link assertJoinable}.
   * @param storedGeneration the generation of this broker's stored replica of the metadata log; null if there is none.
   */
  async plan(storedGeneration: number | null): Promise<JoinPlan> {
    const { identity, controllers, join } = this.#options
    const plan = await planJoin({
      identity: identity(),
      storedGeneration,
      controllers,
      join,
      queryController: (address) => this.#queryOwnRecord(address),
    })
    if (plan.kind === 'join') {
      const founded = await this.#filterPeers(this.#addresses(), ({ controllerIds }) => controllerIds.length > 0)
      await assertJoinable(this.#context.requests, founded)
    }
    return plan
  }

  /** Returns the addresses in the setting `join` at which a broker with a founding id responds. */
  contactsWithMetadata(): Promise<PeerAddress[]> {
    return this.#filterPeers(this.#options.join, ({ foundingId }) => Boolean(foundingId))
  }

  /**
   * Registers this broker. Errors: see RegistrationClient.register.
   * @param isLeader whether this broker leads the metadata log itself.
   */
  async register(isLeader: () => boolean = () => false): Promise<PeerRegistrationResponse> {
    const { identity, rack, site, clientAddress, peerAddress } = this.#options
    const { brokerId, directoryId, runs, clusterId } = identity()
    const { host, port } = clientAddress
    const { host: peerHost, port: peerPort } = peerAddress
    const request = {
      brokerId,
      host,
      port,
      rack,
      peerHost,
      peerPort,
      directoryId,
      runs,
      clusterId,
      ...(site && { site }),
    }
    // A broker that is not the leader registers through another broker, even if it knows the leader. A local request
    // would complete only when the local replica has caught up, and a replica restored from an old backup never catches
    // up.
    const registration = await this.#client.register(request, () =>
      isLeader() ? () => this.#registerLocally(request) : null,
    )
    const { metadataOffset, peers } = registration
    this.#lastRegistration = { metadataOffset, peers: new Map(peers) }
    return registration
  }

  /**
   * See {@link RegistrationClient.renewMetadataReplica}.
   * @param generation the lost replica's generation.
   */
  renewMetadataReplica(generation: number): Promise<number> {
    return this.#client.renewMetadataReplica({ brokerId: this.#options.identity().brokerId, generation })
  }

  /** Aborts the operations that wait for other brokers. They reject with `reason` (default: SHUTTING_DOWN). */
  close(reason?: StratalogError): void {
    this.#client.close(reason)
  }

  /** Errors: PARTITION_DAMAGED if the registration would replace the only voter of the metadata log by an empty one. */
  async #registerLocally(request: BrokerRegistration): Promise<PeerRegistrationResponse> {
    const image = this.#context.image()
    const known = image.brokers.get(request.brokerId)
    if (image.controllers.length === 1 && known !== undefined && known.directoryId !== request.directoryId) {
      const text = `it belongs to data directory ${known.directoryId}, but meta.properties has directory.id=${request.directoryId}`
      throw new StratalogError('PARTITION_DAMAGED', text)
    }
    return await this.#context.requests.send(request.brokerId, REGISTER, request)
  }

  /**
   * Throws if the peer has a founding id (a random id chosen when its cluster was formed), but this broker has not yet
   * applied the `cluster-founded` metadata record. The peer's request could otherwise be forwarded to a cluster with a
   * different founding id.
   */
  #assertFoundingIdKnown(from: PeerIdentity): void {
    const { brokerId, foundingId } = this.#options.identity()
    if (from.foundingId === null || foundingId !== null || this.#context.image().clusterId !== null) return
    throw new StratalogError('LEADER_NOT_AVAILABLE', `broker ${brokerId} has no metadata of the cluster`)
  }

  /** Returns the addresses at which a broker gives a matching response. */
  async #filterPeers(
    addresses: readonly PeerAddress[],
    matches: (response: WhoAmIResponse) => boolean,
  ): Promise<PeerAddress[]> {
    const responses = await Promise.all(addresses.map((address) => this.#queryOwnRecord(address)))
    return addresses.filter((_, index) => responses[index] && matches(responses[index]))
  }

  /** Queries another controller for its record of this broker. Returns null if it does not respond. */
  #queryOwnRecord(address: PeerAddress): Promise<WhoAmIResponse | null> {
    return nullOnError(this.#context.requests.sendToAddress(address, WHO_AM_I, null))
  }

  #addresses(): PeerAddress[] {
    const { addresses, join } = this.#options
    return [...[...addresses().values()].flatMap(addressesOf), ...join]
  }
}
