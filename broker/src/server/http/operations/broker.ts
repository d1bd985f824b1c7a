/** Handlers for broker-local requests: liveness and readiness probes, and the OpenAPI description. */
import { StratalogError } from '@stratalog/proto'
import type { BrokerOperations } from '@stratalog/proto/http-api'
import type { HandlerOptions, Handlers } from '../handlers.ts'

type Probe = 'isLive' | 'isReady' | 'isCaughtUp'

export function healthHandlers({
  services,
  hostProbes,
}: Pick<HandlerOptions, 'services' | 'hostProbes'>): Pick<Handlers<BrokerOperations>, Probe> {
  // Only stale metadata is checked here, because a broker that is starting or stopping serves no requests at all.
  const assertReady = async (): Promise<void> => {
    const { stalenessError } = services.login.staleGate
    if (stalenessError !== null) {
      services.cluster.catchUp.reset()
      throw stalenessError
    }
    const reason = (await hostProbes?.notReadyReason()) ?? null
    if (reason !== null) throw new StratalogError('BROKER_NOT_AVAILABLE', reason)
  }
  return {
    isLive: () => ({ status: 'ok' }),
    isReady: async () => {
      await assertReady()
      return { status: 'ok' }
    },
    isCaughtUp: async (_, { recheck = false }) => {
      await assertReady()
      await services.cluster.catchUp.assertDone(recheck)
      return { status: 'ok', brokerIds: services.cluster.brokerIds }
    },
  }
}

export function brokerHandlers(options: HandlerOptions): Omit<Handlers<BrokerOperations>, 'readMetrics'> {
  return {
    ...healthHandlers(options),
    describeApi: (call) => {
      call.send(200, { 'content-type': 'application/json; charset=utf-8' }, options.description)
      return null
    },
  }
}
