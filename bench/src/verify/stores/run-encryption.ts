/**
 * Runs tiering, a backup and a table on MinIO with each encryption mode and addressing style. Brokers and commands have
 * credentials whose policy denies writes without the mode's headers.
 */
import assert from 'node:assert/strict'
import { extname, join } from 'node:path'
import { assumeRole, listEncryption, S3_TEST_ENV } from '@stratalog/bucket/testing'
import { type ChaosCluster, startChaosCluster } from '../chaos/broker/chaos-cluster.ts'
import { runCli } from '../chaos/recovery/cli-process.ts'
import { Report } from '../kafka-compat/report.ts'
import { DOMAIN, HOST, KMS_KEY_ID } from './server-programs.ts'
import { BUCKET, type StoreServer } from './store-server.ts'

type Texts = Readonly<Record<string, string>>

interface Mode {
  readonly options: Texts
  /** The values that the policy requires, by condition key. */
  readonly conditions: Texts
}

interface Scenario {
  readonly name: string
  readonly directory: string
  /** The parameters of bucket URLs. */
  readonly options: Texts
  readonly env: Texts
}

const ALGORITHM = 's3:x-amz-server-side-encryption'
const MODES: readonly Mode[] = [
  { options: { encryption: 'sse-s3' }, conditions: { [ALGORITHM]: 'AES256' } },
  {
    options: { encryption: 'sse-kms', 'kms.key.id': KMS_KEY_ID, 'kms.bucket.key': 'true' },
    conditions: { [ALGORITHM]: 'aws:kms', [`${ALGORITHM}-aws-kms-key-id`]: KMS_KEY_ID },
  },
]
const HOSTS: Texts = { path: HOST, 'virtual-hosted': DOMAIN }
const PRELOAD_URL = new URL(`./virtual-host-preload${extname(import.meta.url)}`, import.meta.url)
const RECORD_COUNT = 5000
const IDS = Array.from({ length: RECORD_COUNT }, (_, index) => `order-${index}`)

/** Prints a line for each check, and returns whether all have passed. */
export async function runEncryption(server: StoreServer, directory: string): Promise<boolean> {
  const report = new Report()
  if (server.name !== 'minio') {
    report.skipped('encryption and addressing', 'only MinIO is set up for them')
    return true
  }
  for (const mode of MODES) {
    const credentials = await assumeRole(server.endpoint, policyOf(mode))
    const env = { ...S3_TEST_ENV, ...credentials, NODE_OPTIONS: `--import=${PRELOAD_URL}` }
    for (const [addressing, host] of Object.entries(HOSTS)) {
      const name = `${mode.options['encryption']}-${addressing}`
      const options = { ...mode.options, addressing, endpoint: server.endpoint.replace(HOST, host) }
      await report.check(`${name}: an unencrypted write is denied, with a hint`, async () => {
        const url = `s3://${BUCKET}/${name}?endpoint=${options.endpoint}&addressing=${addressing}`
        const { stderr } = await runCli(['bucket', 'check', url], '', '', env)
        assert.match(stderr, /AccessDenied.*remote\.storage\.encryption/s)
      })
      await runScenario({ name, directory: join(directory, name), options, env }, report)
      await report.check(`${name}: all objects are encrypted`, async () => {
        const algorithms = await listEncryption(server.endpoint, BUCKET, `${name}/`)
        assert.deepEqual([...new Set(algorithms)], [mode.conditions[ALGORITHM]])
      })
    }
  }
  return report.finish() === 0
}

function policyOf({ conditions }: Mode): object {
  const resource = `arn:aws:s3:::${BUCKET}*`
  const actions = ['s3:ListBucket', 's3:GetObject', 's3:PutObject', 's3:DeleteObject']
  const denials = Object.entries(conditions).map(([key, value]) => ({
    Effect: 'Deny',
    Action: 's3:PutObject',
    Resource: resource,
    Condition: { StringNotEquals: { [key]: value } },
  }))
  return { Version: '2012-10-17', Statement: [{ Effect: 'Allow', Action: actions, Resource: resource }, ...denials] }
}

async function runScenario(scenario: Scenario, report: Report): Promise<void> {
  const { name, options, env } = scenario
  const urlOf = (prefix: string): string => `s3://${BUCKET}/${name}/${prefix}?${new URLSearchParams(options)}`
  await using source = await startBroker(scenario, 'history')
  const run = async (args: readonly string[], { bootstrap } = source, input = ''): Promise<string> => {
    const { status, stdout, stderr } = await runCli(args, bootstrap, input, env)
    assert.equal(status, 0, `${args.join(' ')}: ${stderr}`)
    return stdout
  }
  const assertRestores = async (prefix: string): Promise<void> => {
    await using target = await startBroker(scenario, `restored-${prefix}`)
    await run(['restore', urlOf(prefix)], target)
    assertAllValues(await run(['replay', 'orders'], target))
  }
  await report.check(`${name}: tiered history is uploaded, verified, replayed and restored`, async () => {
    await run(['topic', 'create', 'orders', '--partitions', '1', '--config', 'remote.storage.enable=true'])
    await run(['produce', 'orders'], source, IDS.map((id) => JSON.stringify({ id })).join('\n'))
    await run(['bucket', 'sync'])
    await run(['bucket', 'verify', urlOf('history'), '--deep'])
    assertAllValues(await run(['replay', 'orders', '--data', urlOf('history')]))
    await assertRestores('history')
  })
  await report.check(`${name}: a backup is written, verified and restored`, async () => {
    await run(['backup', urlOf('backup')])
    await run(['backup', 'verify', urlOf('backup')])
    await assertRestores('backup')
  })
  await report.check(`${name}: a table is written, queried and loaded from the catalog`, async () => {
    await run(['topic', 'alter', 'orders', '--set', `table.location=${urlOf('table')}`])
    await run(['table', 'run', '--once'])
    const rows = await run([
      'sql',
      'select count(distinct id) as count from orders',
      '--data',
      urlOf('table'),
      '--json',
    ])
    assert.match(rows, new RegExp(`"count": ?${RECORD_COUNT}\\b`))
    const response = await fetch(`http://${source.bootstrap}/iceberg/v1/namespaces/topics/tables/orders`)
    const { config } = (await response.json()) as { readonly config?: Texts }
    assert.equal(config?.['s3.path-style-access'], String(options['addressing'] === 'path'))
  })
}

function assertAllValues(output: string): void {
  assert.deepEqual(output.match(/order-\d+/g), IDS)
}

function startBroker({ name, directory, options, env }: Scenario, prefix: string): Promise<ChaosCluster> {
  const entries = Object.entries({ ...options, url: `s3://${BUCKET}/${name}/${prefix}` })
  return startChaosCluster({
    brokerCount: 1,
    directory: join(directory, prefix),
    hasProxy: false,
    settings: Object.fromEntries(entries.map(([option, value]) => [`remote.storage.${option}`, value])),
    environmentFor: () => env,
  })
}
