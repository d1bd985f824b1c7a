/**
 * Registers this broker at every start, through any broker that answers, and retries until the cluster accepts it.
 *
 * An error that waiting does not mend (a broker that was removed, an id in use) is final. Two are checked again: an address may
 * belong to another cluster by now while the others are right, and the process that has this broker's id may be its own former
 * one, whose end not every broker has noticed yet.
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { BrokerRegistration } from '../controller/commands.ts'
import type { PeerAddress } from '../peer/peer-port.ts'
import type { PeerRequestType } from '../peer/peer-requests.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import type { BrokerContext } from './broker-context.ts'
import { REGISTER, RENEW_METADATA_REPLICA, type Registration } from './peer-requests.ts'

const RETRY_MS = 250
/** How long another process may have this broker's id before that is final: longer than brokers take to notice that a process has ended. */
const DUPLICATE_WAIT_MS = 10_000
/** Rounds between two warnings: about five seconds. */
const ROUNDS_PER_WARNING = 20

/** Errors that may concern one address, or be over in a moment. */
const UNCERTAIN_ERRORS: ReadonlySet<string> = new Set(['DUPLICATE_BROKER_REGISTRATION', 'INCONSISTENT_CLUSTER_ID'])

export class RegistrationClient {
  readonly #context: Pick<BrokerContext, 'clock' | 'logger' | 'requests'>
  readonly #addresses: () => readonly PeerAddress[]
  #closedBy: StratalogError | null = null

  /** @param addresses of the brokers to ask, in turn. */
  constructor(context: Pick<BrokerContext, 'clock' | 'logger' | 'requests'>, addresses: () => readonly PeerAddress[]) {
    this.#context = context
    this.#addresses = addresses
  }

  /**
   * Resolves when the broker is registered.
   *
   * @param here the request to this broker itself, when it leads the metadata log; null while it does not.
   * Errors: INCONSISTENT_CLUSTER_ID, DUPLICATE_BROKER_REGISTRATION and others that are not retriable; SHUTTING_DOWN.
   */
  register(
    request: BrokerRegistration,
    here: () => (() => Promise<Registration>) | null = () => null,
  ): Promise<Registration> {
    return this.#untilAnswered(REGISTER, request, here)
  }

  /**
   * Gets the next generation for this broker's replica of the metadata log, which it cannot open.
   * Errors: PARTITION_DAMAGED when it is the only one, and others that are not retriable; SHUTTING_DOWN.
   */
  async renewMetadataReplica(lost: ReplicaId): Promise<number> {
    return (await this.#untilAnswered(RENEW_METADATA_REPLICA, lost, () => null)).generation
  }

  /** Requests in progress reject with `reason`. */
  close(reason: StratalogError = new StratalogError('SHUTTING_DOWN')): void {
    this.#closedBy ??= reason
  }

  async #untilAnswered<Request, Answer>(
    type: PeerRequestType<Request, Answer>,
    request: Request,
    here: () => (() => Promise<Answer>) | null,
  ): Promise<Answer> {
    const { clock, requests } = this.#context
    let duplicateSinceMs: number | null = null
    for (let round = 1; ; round++) {
      const errors: StratalogError[] = []
      const own = here()
      const attempts =
        own === null ? this.#addresses().map((address) => () => requests.askAt(address, type, request)) : [own]
      for (const attempt of attempts) {
        if (this.#closedBy !== null) throw this.#closedBy
        try {
          return await attempt()
        } catch (error) {
          if (!isStratalogError(error) || (!error.retriable && !UNCERTAIN_ERRORS.has(error.code))) throw error
          errors.push(error)
        }
      }
      if (this.#closedBy !== null) throw this.#closedBy
      const duplicate = errors.find(({ code }) => code === 'DUPLICATE_BROKER_REGISTRATION')
      duplicateSinceMs = duplicate === undefined ? null : (duplicateSinceMs ?? clock.monotonicMs())
      if (duplicate !== undefined && clock.monotonicMs() - duplicateSinceMs! >= DUPLICATE_WAIT_MS) throw duplicate
      const [first] = errors
      if (first !== undefined && errors.every(({ code }) => code === 'INCONSISTENT_CLUSTER_ID')) throw first
      if (round % ROUNDS_PER_WARNING === 1) this.#warn(errors)
      await new Promise<void>((resolve) => {
        clock.schedule(RETRY_MS, resolve)
      })
    }
  }

  #warn(errors: readonly StratalogError[]): void {
    const isRefused = errors.some(({ code }) => UNCERTAIN_ERRORS.has(code) || code === 'NOT_ENOUGH_REPLICAS')
    const text = isRefused
      ? "waiting for the cluster to accept this broker's registration"
      : 'waiting for the controllers: a majority of them must be up'
    this.#context.logger.warn({ reasons: errors.map(({ message }) => message) }, text)
  }
}
