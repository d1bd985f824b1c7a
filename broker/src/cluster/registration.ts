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
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { BrokerRegistration } from '../controller/commands.ts'
import type { PeerAddress } from '../peer/peer-network.ts'
import type { PeerRequestType } from '../peer/peer-requests.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import type { BrokerContext } from './broker-context.ts'
import { type PeerRegistrationResponse, REGISTER, RENEW_METADATA_REPLICA } from './peer-requests.ts'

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
      await new Promise<void>((resolve) => {
        clock.schedule(RETRY_INTERVAL_MS, resolve)
      })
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
