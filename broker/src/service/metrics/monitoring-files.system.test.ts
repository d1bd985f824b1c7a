/** Checks that the Prometheus and Grafana files in deploy/monitoring match the broker's metrics and the runbook. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { missingTool } from '@stratalog/test-support'
import { processMetrics } from './exposition.ts'
import { ALL_METRICS } from './metric-table.ts'

const ROOT = new URL('../../../../', import.meta.url)
const read = (path: string): string => readFileSync(new URL(path, ROOT), 'utf8')

interface Panel {
  readonly targets?: ReadonlyArray<{ readonly expr: string }>
}

test('alerts and the dashboard query only metrics that exist', async () => {
  const known = new Set([...ALL_METRICS.keys(), ...(await processMetrics()).map(({ name }) => name)])
  const { panels } = JSON.parse(read('deploy/monitoring/dashboard.json')) as { readonly panels: readonly Panel[] }
  const queries = panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr))
  const requested = [...queries, read('deploy/monitoring/alerts.yml'), read('docs/metrics.md'), read('docs/runbook.md')]
    .join('\n')
    .match(/\b(stratalog|process|nodejs)_[a-z0-9_]+/g)
  assert.ok(queries.length > 20 && requested !== null)
  const unknown = requested.filter((name) => !known.has(name) && !known.has(name.replace(/_(bucket|sum|count)$/, '')))
  assert.deepEqual(unknown, [])
})

test('each alert has its section in the runbook, and names it', () => {
  const [, ...rules] = read('deploy/monitoring/alerts.yml').split('- alert: ')
  const [, ...sections] = read('docs/runbook.md').split('\n## ')
  const names = rules.map((rule) => /^\w+/.exec(rule)![0])
  assert.deepEqual([...names].sort(), sections.map((section) => section.split('\n')[0]!).sort())
  for (const [i, rule] of rules.entries()) {
    assert.match(rule, new RegExp(`runbook: docs/runbook\\.md#${names[i]!.toLowerCase()}\\n`))
  }
  for (const section of sections) assert.match(section, /\*\*Means\*\*[\s\S]*\*\*Still works:\*\*[\s\S]*`/)
})

test('the runbook gives a consequence for exactly the critical alerts', () => {
  const [, ...rules] = read('deploy/monitoring/alerts.yml').split('- alert: ')
  const critical = rules.filter((rule) => rule.includes('severity: critical')).map((rule) => /^\w+/.exec(rule)![0])
  const [introduction] = read('docs/runbook.md').split('\n## ')
  assert.deepEqual(introduction!.match(/(?<=\[)Stratalog\w+/g)!.sort(), critical.sort())
})

test('promtool accepts the rules, and they fire when they should', (t) => {
  const run = (...args: readonly string[]) => spawnSync('promtool', args, { encoding: 'utf8' })
  if (run('--version').error !== undefined) {
    t.skip(missingTool('promtool'))
    return
  }
  const directory = fileURLToPath(new URL('deploy/monitoring/', ROOT))
  for (const args of [
    ['check', 'config', `${directory}prometheus.yml`],
    ['test', 'rules', `${directory}alerts.test.yml`],
  ]) {
    const { status, stdout, stderr } = run(...args)
    assert.equal(status, 0, `promtool ${args.join(' ')}\n${stdout}${stderr}`)
  }
})
