/** Renders docs/metrics.md from the metric table. A test checks that the committed page is up to date. */
import { processMetrics } from './exposition.ts'
import { METRICS, type MetricDescription } from './metric-table.ts'

const INTRODUCTION = `# Metrics

Every broker serves \`GET /metrics\` on its client address, in the Prometheus text format or, if requested, in OpenMetrics. Each broker reports
only its own metrics, so configure Prometheus to scrape all of them. With [several brokers per host](deployment.md#several-brokers-per-host), scrape only the first, which reports all with the label \`broker\`.

| File in \`deploy/monitoring/\` | Contents |
|---|---|
| \`prometheus.yml\` | an example scrape configuration |
| \`alerts.yml\` | alerting rules; [runbook.md](runbook.md) has a procedure for each alert |
| \`dashboard.json\` | a Grafana dashboard (Dashboards, New, Import) |

The published package includes these files in \`node_modules/stratalog/deploy/monitoring/\`.

**Authorization.** Reading metrics requires the \`describe\` permission on the cluster, because labels contain topic and group names. On a
[secured cluster](security.md), create a user for Prometheus and store its password in a file for \`basic_auth\`:

\`\`\`sh
npx stratalog user add prometheus < password.txt
npx stratalog acl add --allow prometheus --cluster --operation describe
\`\`\`

A client certificate also works. With \`metrics.open=true\`, any client can read the metrics. If Prometheus reaches a broker by a different host
name than clients do, add that name to \`http.origins\` (\`http://NAME:9400\`); requests for other names are rejected.

**Cardinality.** The number of series is bounded, regardless of the number of topics and groups. The \`metrics.topics.max\` topics with the most
traffic and the \`metrics.groups.max\` groups with the most lag have their own series. The rest are aggregated under the label value \`(other)\`.
The same limit applies to the queue groups with the oldest jobs, and to the queues with the most dead letters.

**Queues.** The coordinator of a group reports its queues, with or without workers. The group with the queue's name is reported before its first worker
connects. Counts are exact for the next 1,000 jobs of each partition; beyond them every offset counts as a job, including transaction markers. Expired jobs
count until they are dead-lettered. Counts are omitted while a partition has no leader. Queue groups have no \`stratalog_group_lag_records\`.

**Tables.** The active controller reports all tables, with or without writers. \`metrics.topics.max\` tables have their own series: those with a problem, then the
largest. Staleness is measured by the replicas to about 2 s and does not depend on record timestamps; for records older than a broker's last start it is an
estimate. The controller reads a table's metadata up to four times per commit interval while it lacks records, and otherwise every 10 minutes.

**Overhead.** Values are collected on request, at most once per second. With thousands of partitions, partition and topic metrics are refreshed
less often, so that collection takes at most 0.5% of the broker's time. A broker that is not scraped maintains only a few counters.

| Value | PromQL query |
|---|---|
| records written per second, by topic | \`sum by (topic) (rate(stratalog_topic_records_in_total[5m]))\` |
| p99 produce latency | \`histogram_quantile(0.99, sum by (le) (rate(stratalog_produce_duration_seconds_bucket[5m])))\` |
| groups with more than a minute of lag | \`max by (group, topic) (stratalog_group_lag_seconds) > 60\` |
| the backlog of each queue | \`max by (queue, group) (stratalog_queue_jobs{state="ready"})\` |
| errors returned to clients | \`sum by (operation, code) (rate(stratalog_request_errors_total[5m])) > 0\` |

This page is generated. To update it, run the tests in \`broker/src/service/metrics\` with \`UPDATE=1\`.
`

export async function renderMetricsPage(): Promise<string> {
  const sections = Object.entries(METRICS).map(([area, metrics]) => sectionOf(area, Object.entries(metrics)))
  const processEntries = (await processMetrics()).map(({ name, type, help }): [string, MetricDescription] => {
    return [name, { type: type as MetricDescription['type'], help, labels: [] }]
  })
  return [INTRODUCTION, ...sections, sectionOf('Process', processEntries)].join('\n')
}

function sectionOf(title: string, metrics: readonly (readonly [string, MetricDescription])[]): string {
  const rows = metrics.map(([name, { type, help, labels }]) => {
    const labelsText = labels.length === 0 ? '' : `{${labels.join(', ')}}`
    return `| \`${name}\`${labelsText} | ${type} | ${help} |`
  })
  return [`## ${title}`, '', '| Metric and labels | Type | Meaning |', '|---|---|---|', ...rows, ''].join('\n')
}
