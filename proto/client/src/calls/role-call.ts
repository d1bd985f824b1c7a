/**
 * A call to the broker that holds a role, such as partition leader or group coordinator. A broker that hangs or is
 * partitioned neither responds nor closes its connections, so it can lose its role without the client noticing.
 *
 * While the broker is silent, other brokers are queried for the current holder. The call fails once they name a
 * different broker, but never because of silence alone, which is normal on a slow link.
 */
import { StratalogError } from '@stratalog/proto'
import { AbortScope } from '@stratalog/proto/waiting'
import { type BrokerAddress, formatAddress } from '../connection/address.ts'

/**
 * Time without any bytes from a broker after which other brokers are queried. It exceeds the interval between ping
 * responses, which is one second plus a round trip.
 */
export const UNRESPONSIVE_AFTER_MS = 1_500
const CHECK_INTERVAL_MS = 250

export interface RoleCall<T> {
  /** The last known holder of the role. */
  readonly broker: BrokerAddress
  /** Makes the call. It must end when the signal is aborted. */
  readonly attempt: (signal: AbortSignal) => Promise<T>
  /** Queries other brokers for the current holder of the role; null if there is none. */
  readonly findHolder: (signal: AbortSignal) => Promise<BrokerAddress | null>
  /** Time since any data arrived from the broker, in ms. */
  readonly silentMs: (broker: BrokerAddress) => number
  readonly signal: AbortSignal | undefined
}

/** Runs `attempt`. Errors: any error from `attempt`; NETWORK_EXCEPTION when another broker has taken over the role. */
export async function callRoleHolder<T>(call: RoleCall<T>): Promise<T> {
  const { broker, attempt, findHolder, silentMs, signal } = call
  const name = formatAddress(broker)
  using abortController = new AbortScope(signal)
  let isChecking = false
  const checkHolder = async (): Promise<void> => {
    if (isChecking || silentMs(broker) < UNRESPONSIVE_AFTER_MS) return
    isChecking = true
    const holder = await findHolder(abortController.signal).catch(() => null)
    isChecking = false
    if (holder === null || formatAddress(holder) === name || silentMs(broker) < UNRESPONSIVE_AFTER_MS) return
    const text = `broker ${name} is unresponsive, and ${formatAddress(holder)} has taken over`
    abortController.abort(new StratalogError('NETWORK_EXCEPTION', text))
  }
  const timer = setInterval(() => void checkHolder(), CHECK_INTERVAL_MS)
  try {
    return await attempt(abortController.signal)
  } finally {
    clearInterval(timer)
    // Abort only if a lookup is in flight, because creating an error costs more than a typical call.
    if (isChecking) abortController.abort(new StratalogError('CANCELLED'))
  }
}
