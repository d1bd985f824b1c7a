/** Runs third-party broker test suites: Kafka's ClientCompatibilityTest, and franz-go's group and transaction tests. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createClient } from '@stratalog/client'
import { GO_MODULES } from './client-programs.ts'
import { installKafka } from './kafka-jars.ts'
import type { Report } from './report.ts'
import { outputOf } from './run-process.ts'
import { startStratalog } from './servers.ts'

const BROKER_COUNT = 3
/** The timeout is long because Go compiles the test first. */
const GO_TEST_TIMEOUT_MS = 1_200_000

/** Options that tell ClientCompatibilityTest which features the broker supports. */
const SUPPORTED_FEATURES: Readonly<Record<string, string>> = {
  'offsets-for-times-supported': 'True',
  'cluster-id-supported': 'True',
  'expect-record-too-large-exception': 'False',
  'create-topics-supported': 'True',
  'describe-acls-supported': 'True',
  'describe-configs-supported': 'True',
  'idempotent-producer-supported': 'True',
}

export async function runSuites(report: Report, isChosen: (name: string) => boolean): Promise<void> {
  await using server = await startStratalog(BROKER_COUNT)
  const suites = {
    ClientCompatibilityTest: runCompatibilityTest,
    'franz-go: TestGroupETL': (brokers: string) => runFranzTest(brokers, 'TestGroupETL'),
    'franz-go: TestTxnEtl': (brokers: string) => runFranzTest(brokers, 'TestTxnEtl'),
  }
  for (const [name, run] of Object.entries(suites)) {
    if (isChosen(name)) await report.check(name, () => run(server.brokers))
  }
}

async function runCompatibilityTest(brokers: string): Promise<void> {
  await using client = createClient({ bootstrap: brokers })
  await client.admin.createTopic({ name: 'compatibility', partitionCount: 1, replicationFactor: BROKER_COUNT })
  const flags = Object.entries(SUPPORTED_FEATURES).flatMap(([name, value]) => [`--${name}`, value])
  const args = ['--bootstrap-server', brokers, '--topic', 'compatibility', '--num-cluster-nodes', String(BROKER_COUNT)]
  await outputOf([
    'java',
    '-cp',
    await installKafka(),
    'org.apache.kafka.tools.ClientCompatibilityTest',
    ...args,
    ...flags,
  ])
}

async function runFranzTest(brokers: string, name: string): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-franz-'))
  const options = { cwd: directory, timeoutMs: GO_TEST_TIMEOUT_MS }
  try {
    await outputOf(['go', 'mod', 'init', 'suite'], options)
    await outputOf(
      ['go', 'get', '-t', `github.com/twmb/franz-go/pkg/kgo@${GO_MODULES['franz-go']?.split('@')[1]}`],
      options,
    )
    const env = { KGO_SEEDS: brokers, KGO_TEST_RF: String(BROKER_COUNT), KGO_TEST_RECORDS: '5000' }
    const test = ['go', 'test', '-count=1', '-run', name, 'github.com/twmb/franz-go/pkg/kgo']
    await outputOf(test, { ...options, env })
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}
