/** Sends a call to several brokers concurrently, without waiting long for those that hang. */
import type { BrokerAddress } from '../connection/address.ts'

/** How long the other brokers are awaited after the first response. */
const GRACE_MS = 500

/**
 * Returns the responses that arrive in time; none if every call fails. Slower calls continue in the background.
 * Never rejects.
 * @param hasResponse whether another broker has already responded, so that the grace period starts now.
 */
export function callEveryBroker<Response>(
  brokers: readonly BrokerAddress[],
  call: (broker: BrokerAddress) => Promise<Response>,
  hasResponse: boolean,
): Promise<{ readonly responses: readonly Response[]; readonly errors: readonly unknown[] }> {
  const responses: Response[] = []
  const errors: unknown[] = []
  return new Promise((resolve) => {
    const finish = (): void => {
      clearTimeout(timer)
      resolve({ responses: [...responses], errors: [...errors] })
    }
    let timer = hasResponse ? setTimeout(finish, GRACE_MS) : undefined
    const calls = brokers.map(async (broker) => {
      try {
        responses.push(await call(broker))
        timer ??= setTimeout(finish, GRACE_MS)
      } catch (error) {
        errors.push(error)
      }
    })
    void Promise.all(calls).then(finish)
  })
}
