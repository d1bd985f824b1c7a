/** Plots a broker's throughput and write latency over the last hour. */
import { callApi } from '../api/client.ts'
import { useSource } from '../api/source.ts'
import { bytesText, shortBytes } from '../format/numbers.ts'
import { Section } from '../parts/section.tsx'
import { LatencyPlot } from '../plots/latency-plot.tsx'
import { hasValues, withoutUnknownStart } from '../plots/scale.ts'
import { TimePlot } from '../plots/time-plot.tsx'

export function BrokerPlots({ brokerId }: { readonly brokerId: number }) {
  const source = useSource(
    `broker history ${brokerId}`,
    () => callApi('readHistory', { brokerId, minutes: 60 }).then(withoutUnknownStart),
    30_000,
  )
  return (
    <Section source={source} rows={5}>
      {({ endAtMs, bytesInPerSecond, bytesOutPerSecond, writeP99Ms }) => (
        <>
          {[
            { title: 'Written by clients, last hour', values: bytesInPerSecond },
            { title: 'Read by clients', values: bytesOutPerSecond },
          ]
            .filter(({ values }) => hasValues(values))
            .map(({ title, values }) => (
              <TimePlot
                key={title}
                title={title}
                values={values}
                endAtMs={endAtMs}
                measure="bytes"
                formatValue={(value, isShort) => `${isShort ? shortBytes(value) : bytesText(value)}/s`}
                height={64}
              />
            ))}
          {hasValues(writeP99Ms) && <LatencyPlot values={writeP99Ms} endAtMs={endAtMs} height={82} showsTimeLabels />}
        </>
      )}
    </Section>
  )
}
