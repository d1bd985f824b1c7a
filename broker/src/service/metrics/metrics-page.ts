/** Renders docs/metrics.md from the table of metrics; a test holds the committed page to it. */
import { processMetrics } from './exposition.ts'
import { METRICS, type MetricDescription } from './metric-table.ts'

const INTRODUCTION = `# Metrics

Every broker answers \`GET /metrics\` at its address for clients, in the format of Prometheus, or of OpenMetrics for who asks for it. Each tells
of itself: let Prometheus scrape all of them.

| File of \`deploy/monitoring/\` | What it is |
|---|---|
| \`prometheus.yml\` | a scrape configuration to copy from |
| \`alerts.yml\` | alert rules; [runbook.md](runbook.md) says for each what to do |
| \`dashboard.json\` | a dashboard for Grafana: Dashboards, New, Import |

The published package has them too, in \`node_modules/stratalog/deploy/monitoring/\`.

**Rights.** It takes the right to \`describe\` the cluster, as names of topics and groups are among the values. So on a
[secured cluster](security.md) Prometheus needs a user of its own, whose password goes into a file for \`basic_auth\`:

\`\`\`sh
stratalog user add prometheus < password.txt
stratalog acl add --allow prometheus --cluster --operation describe
\`\`\`

A certificate does as well. With \`metrics.open=true\` everybody may read them. Where Prometheus reaches
a broker by another name than clients do, add it to \`http.origins\` (\`http://NAME:9400\`): other names are refused.

**Bounded.** The number of series does not depend on the number of topics and groups. The \`metrics.topics.max\` topics with the most traffic, and
the \`metrics.groups.max\` groups that are furthest behind, have values of their own. The label \`(other)\` stands for the rest.
The same limit applies to the queue groups with the oldest jobs, and to the queues with the most dead letters.

**Queues.** The coordinator of a group reports its queues, with or without workers. The group with the queue's name is reported before its first worker
connects. Counts are exact for the next 1,000 jobs of each partition; beyond them every offset counts as a job, including transaction markers. Expired jobs
count until they are dead-lettered. Counts are omitted while a partition has no leader. Queue groups have no \`stratalog_group_lag_records\`.

**Cost.** Values are gathered when somebody asks, at most once a second; those of partitions and topics less often with thousands of partitions,
where it would take more than half a percent of the broker's time. A broker that nobody asks keeps only a few counters.

| To see | Ask Prometheus |
|---|---|
| records written per second, by topic | \`sum by (topic) (rate(stratalog_topic_records_in_total[5m]))\` |
| how long producers wait, 99 of 100 | \`histogram_quantile(0.99, sum by (le) (rate(stratalog_produce_duration_seconds_bucket[5m])))\` |
| groups that are more than a minute behind | \`max by (group, topic) (stratalog_group_lag_seconds) > 60\` |
| the backlog of each queue | \`max by (queue, group) (stratalog_queue_jobs{state="ready"})\` |
| errors that clients get | \`sum by (operation, code) (rate(stratalog_request_errors_total[5m])) > 0\` |

This page is generated: \`UPDATE=1\` with the tests of \`broker/src/service/metrics\` rewrites it.
`

export async function renderMetricsPage(): Promise<string> {
  const sections = Object.entries(METRICS).map(([area, metrics]) => sectionOf(area, Object.entries(metrics)))
  const ofProcess = (await processMetrics()).map(({ name, type, help }): [string, MetricDescription] => {
    return [name, { type: type as MetricDescription['type'], help, labels: [] }]
  })
  return [INTRODUCTION, ...sections, sectionOf('The process', ofProcess)].join('\n')
}

function sectionOf(title: string, metrics: readonly (readonly [string, MetricDescription])[]): string {
  const rows = metrics.map(([name, { type, help, labels }]) => {
    const named = labels.length === 0 ? '' : `{${labels.join(', ')}}`
    return `| \`${name}\`${named} | ${type} | ${help} |`
  })
  return [`## ${title}`, '', '| Metric and labels | Type | Meaning |', '|---|---|---|', ...rows, ''].join('\n')
}
