/** Handlers for broker-local requests: liveness and readiness probes, metrics, and the OpenAPI description. */

import { StratalogError } from '@stratalog/proto'
import type { BrokerOperations } from '@stratalog/proto/http-api'
import type { MetricsFormat } from '../../../service/metrics/exposition.ts'
import type { HttpServerOptions } from '../call-pipeline.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'

type ProbeOperations = Omit<BrokerOperations, 'describeApi'>

/** The handlers that are served without loading the router. */
export function probeHandlers({ services, metrics, hostProbes }: HttpServerOptions): Handlers<ProbeOperations> {
  // A broker that is starting or stopping needs no check, because it serves no requests at all.
  const assertReady = async (): Promise<void> => {
    const { stalenessError } = services.login.staleGate
    if (stalenessError !== null) {
      services.cluster.catchUp.reset()
      throw stalenessError
    }
    const reason = services.cluster.diskFaultText ?? (await hostProbes?.notReadyReason()) ?? null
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
    readMetrics: async (call) => {
      const { contentType, text } = await metrics.read(call, formatFor(call.request.headers.accept ?? ''))
      call.send(200, { 'content-type': contentType, vary: 'accept' }, text)
      return null
    },
  }
}

export function brokerHandlers(options: HandlerOptions): Handlers<BrokerOperations> {
  return {
    ...probeHandlers(options),
    describeApi: (call) => {
      call.send(200, { 'content-type': 'application/json; charset=utf-8' }, options.description)
      return null
    },
  }
}

/** Prometheus requests OpenMetrics; other clients get the plain text format, which needs no library to read. */
function formatFor(accept: string): MetricsFormat {
  return accept.includes('application/openmetrics-text') ? 'openmetrics' : 'prometheus'
}
