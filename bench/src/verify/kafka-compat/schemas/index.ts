/** Checks that schema registry clients work against three brokers, and exchange records with Stratalog's clients. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createClient } from '@stratalog/client'
import { SCHEMA_TYPES, type SchemaType } from '@stratalog/registry'
import type { ClientProgram } from '../client-programs.ts'
import type { Report } from '../report.ts'
import { outputOf } from '../run-process.ts'
import { startStratalog } from '../servers.ts'
import type { Job, JobRecord, Order } from './job.ts'
import { createOrderSchemas, type OrderSchemas } from './order-schemas.ts'
import { readOrders, writeOrders } from './own-clients.ts'
import { REGISTRY_CLIENTS, type RegistryClient } from './registry-clients.ts'

const BROKER_COUNT = 3
const PROGRAM_TIMEOUT_MS = 120_000

type InstalledClient = RegistryClient & ClientProgram

/** One client with one format. */
interface Trial {
  readonly client: InstalledClient
  readonly brokers: string
  readonly schemaType: SchemaType
  readonly schemas: OrderSchemas
}

export async function checkSchemaClients(report: Report, isChosen: (name: string) => boolean): Promise<void> {
  const clients: InstalledClient[] = []
  for (const client of REGISTRY_CLIENTS.filter(({ name }) => isChosen(name))) {
    try {
      clients.push({ ...client, ...(await client.prepare()) })
    } catch (error) {
      report.skipped(client.name, (error as Error).message.replaceAll('\n', ' '))
    }
  }
  if (clients.length === 0) return
  await using server = await startStratalog(BROKER_COUNT)
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-schemas-'))
  try {
    for (const schemaType of SCHEMA_TYPES) {
      const schemas = await createOrderSchemas(schemaType, directory)
      for (const client of clients) {
        const trial = { client, brokers: server.brokers, schemaType, schemas }
        const name = `${client.name}, ${schemaType}`
        await report.check(`${name}: writes what Stratalog reads`, () => checkWrites(trial))
        await report.check(`${name}: reads what Stratalog wrote`, () => checkReads(trial))
        await report.check(`${name}: administers a subject`, () => checkAdmin(trial))
      }
    }
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

async function checkWrites(trial: Trial): Promise<void> {
  const records = recordsOf(trial)
  const incompatible = { ...records[0]!, ...trial.schemas.incompatible }
  const job = await createJob(trial, 'writes', [...records, incompatible])
  assert.deepEqual(await run(trial, 'write', job), [...records.map(() => 'written'), 'rejected 409'])
  assertOrders(await readOrders(job), records)
  await using client = createClient({ bootstrap: trial.brokers })
  assert.deepEqual(await client.schemas.versions(`${job.topic}-value`), [1, 2])
}

async function checkReads(trial: Trial): Promise<void> {
  const records = recordsOf(trial)
  const job = await createJob(trial, 'reads', records)
  await writeOrders(job, records)
  const lines = await run(trial, 'read', job)
  assertOrders(
    lines.map((line) => JSON.parse(line)),
    records,
  )
}

async function checkAdmin(trial: Trial): Promise<void> {
  const { first, second, incompatible } = trial.schemas
  await run(trial, 'admin', await createJob(trial, 'admin', [first, second, incompatible]))
}

/** Both versions of the schema, and then each feature that the client supports. */
function recordsOf({ client, schemaType, schemas }: Trial): JobRecord[] {
  const id = client.exactLongFormats.includes(schemaType) ? '9007199254740993' : '1000000000000001'
  const order = { id, customer: 'Zoë 東京', placedAt: 1_767_225_600_123, total: '-1234.56' }
  const first = { ...schemas.first, order, isNested: false, isIdInHeader: false }
  const second = { ...first, ...schemas.second, order: { ...order, id: `-${id}`, total: '0.05', note: 'gift' } }
  const nested = schemaType === 'PROTOBUF' && client.supportsMessageIndexes ? [{ ...second, isNested: true }] : []
  const withHeader = client.supportsIdHeader ? [second, ...nested].map((each) => ({ ...each, isIdInHeader: true })) : []
  return [first, second, ...nested, ...withHeader]
}

function assertOrders(found: readonly Order[], records: readonly JobRecord[]): void {
  assert.deepEqual(
    found,
    records.map(({ order }) => order),
  )
}

/** Also creates the topic. Each format starts with another broker as its registry. */
async function createJob(trial: Trial, purpose: string, records: Job['records']): Promise<Job> {
  const { brokers, schemaType } = trial
  const topic = `${trial.client.name}-${schemaType}-${purpose}`.replace(/^@/, '').replace(/\W/g, '-')
  await using client = createClient({ bootstrap: brokers })
  await client.admin.createTopic({ name: topic, partitionCount: 1, replicationFactor: BROKER_COUNT })
  const urls = brokers.split(',').map((address) => `http://${address}`)
  const start = SCHEMA_TYPES.indexOf(schemaType)
  return { brokers, registryUrls: [...urls.slice(start), ...urls.slice(0, start)], topic, schemaType, records }
}

/** Returns the lines that the program printed. */
async function run({ client }: Trial, mode: string, job: Job): Promise<string[]> {
  const options = { env: client.env ?? {}, input: JSON.stringify(job), timeoutMs: PROGRAM_TIMEOUT_MS }
  return (await outputOf([...client.command, mode], options)).split('\n').filter((line) => line !== '')
}
