/** Serves this broker's metrics to Prometheus and compatible scrapers. */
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

/** Prometheus requests OpenMetrics; other clients get the plain text format, which needs no library to read. */
function formatFor(accept: string): MetricsFormat {
  return accept.includes('application/openmetrics-text') ? 'openmetrics' : 'prometheus'
}
