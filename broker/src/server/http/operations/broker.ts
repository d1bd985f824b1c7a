/** Handlers for broker-local requests: liveness and readiness probes, and the OpenAPI description. */
import { StratalogError } from '@stratalog/proto'
import type { BrokerOperations } from '@stratalog/proto/http-api'
import type { HandlerOptions, Handlers } from '../handlers.ts'

export function healthHandlers({
  services,
  hostProbes,
}: Pick<HandlerOptions, 'services' | 'hostProbes'>): Pick<Handlers<BrokerOperations>, 'isLive' | 'isReady'> {
  return {
    isLive: () => ({ status: 'ok' }),
    // Only stale metadata is checked here, because a broker that is starting or stopping serves no requests at all.
    isReady: async () => {
      const { stalenessError } = services.login.staleGate
      if (stalenessError !== null) throw stalenessError
      const reason = (await hostProbes?.notReadyReason()) ?? null
      if (reason !== null) throw new StratalogError('BROKER_NOT_AVAILABLE', reason)
      return { status: 'ok' }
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
