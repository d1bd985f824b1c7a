/** The metrics of this broker, for Prometheus and whatever else reads its formats. */
import type { BrokerOperations } from '@stratalog/proto/http-api'
import type { MetricsFormat } from '../../../service/metrics/exposition.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'

export function metricsHandlers({
  metrics,
}: Pick<HandlerOptions, 'metrics'>): Handlers<Pick<BrokerOperations, 'readMetrics'>> {
  return {
    readMetrics: async (call) => {
      const { contentType, text } = await metrics.read(call, formatFor(call.request.headers.accept ?? ''))
      call.send(200, { 'content-type': contentType, vary: 'accept' }, text)
      return null
    },
  }
}

/** Prometheus asks for OpenMetrics first; people and older programs get the format that they can read without a library. */
function formatFor(accept: string): MetricsFormat {
  return accept.includes('application/openmetrics-text') ? 'openmetrics' : 'prometheus'
}
