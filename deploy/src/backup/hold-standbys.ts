/** Keeps the brokers from adding standby replicas to topics while they are restored; see `HoldStandbys` in produce.proto. */
import { type Client, isStratalogError } from '@stratalog/client'
import { ProduceService } from '@stratalog/proto'

/** A third of the time after which a hold expires. */
const RENEWAL_MS = 10_000
const TIMEOUT_MS = 5000

/** Runs `work` with the holds in place. A broker that misses them can only cause the repetition of a topic. */
export async function withStandbysHeld(
  client: Client,
  topics: readonly string[],
  signal: AbortSignal,
  work: () => Promise<void>,
): Promise<void> {
  const { brokers } = await client.admin.describeCluster({ signal })
  if (!brokers.some(({ standby }) => standby)) return await work()
  const addresses = brokers.flatMap(({ address, standby }) => (standby || address === null ? [] : [address]))
  const send = (release: boolean): Promise<unknown> =>
    Promise.all(
      addresses.map((broker) =>
        client
          .call(ProduceService.holdStandbys, { topics: [...topics], release }, { broker, timeoutMs: TIMEOUT_MS })
          .catch((error: unknown) => {
            if (!isStratalogError(error)) throw error
          }),
      ),
    )
  let sending = send(false)
  await sending
  const timer = setInterval(() => {
    sending = send(false)
  }, RENEWAL_MS)
  try {
    await work()
  } finally {
    clearInterval(timer)
    await sending
    await send(true)
  }
}
