/**
 * Every operation of every protocol either has a revocation case or is listed as immediate. A new one fails here until
 * it is classified.
 */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { AclCluster } from '../../testing/permissions/acl-cluster.ts'
import { GRPC_CASES } from './grpc-cases.ts'
import { HTTP_CASES } from './http-cases.ts'
import { EXEMPT, IMMEDIATE_GRPC, IMMEDIATE_HTTP, IMMEDIATE_KAFKA } from './immediate-operations.ts'
import { KAFKA_CASES } from './kafka-cases.ts'

interface Operation {
  readonly name: string
  /** Whether its definition shows that it streams or waits. */
  readonly staysOpen: boolean
}

interface HttpOperation {
  readonly operationId: string
  readonly 'x-own-body'?: boolean
}

const OPENAPI = fileURLToPath(import.meta.resolve('@stratalog/proto/schema/openapi.json'))

function assertClassified(
  operations: readonly Operation[],
  covered: readonly string[],
  immediate: readonly string[],
): void {
  const faults = operations.flatMap(({ name, staysOpen }) => {
    if (covered.includes(name)) return immediate.includes(name) ? `${name} has a case, and is listed as immediate` : []
    if (name in EXEMPT) return []
    if (staysOpen) return `${name} streams or waits, and has no revocation case`
    return immediate.includes(name)
      ? []
      : `${name} is not classified: add a case, or list it in immediate-operations.ts`
  })
  const unknown = [...covered, ...immediate].filter((name) => !operations.some((each) => each.name === name))
  assert.deepEqual([...faults, ...unknown.map((name) => `${name} does not exist`)], [])
}

test('every gRPC method is classified', () => {
  const directory = dirname(OPENAPI)
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.proto'))
  const schema = files.map((file) => readFileSync(join(directory, file), 'utf8').replace(/\/\/.*/g, '')).join('\n')
  const fieldsOf = (message: string): string => new RegExp(`^message ${message} \\{[^}]*`, 'm').exec(schema)?.[0] ?? ''
  const operations = [...schema.matchAll(/^service (\w+) \{([^}]*)/gm)].flatMap(([, service, body]) =>
    [...body!.matchAll(/rpc (\w+)\((?:stream )?(\w+)\).*/g)].map(([line, method, request]) => ({
      name: `${service}.${method}`,
      staysOpen: line.includes('(stream ') || /wait(_ms)? =/.test(fieldsOf(request!)),
    })),
  )
  // Reflection has its schema in a dependency.
  const paths = GRPC_CASES.map(({ operation }) => operation).filter((path) => !path.startsWith('/grpc.reflection.'))
  const covered = paths.map((path) => path.slice(path.lastIndexOf('.') + 1).replace('/', '.'))
  assertClassified(operations, covered, IMMEDIATE_GRPC)
})

test('every Kafka API is classified', async (t) => {
  const cluster = await AclCluster.start()
  t.after(() => cluster.stop())
  const operations = cluster.kafkaHandlers.map(({ api, mayWait }) => ({ name: api.name, staysOpen: mayWait }))
  assertClassified(
    operations,
    KAFKA_CASES.map(({ operation }) => operation),
    IMMEDIATE_KAFKA,
  )
})

test('every HTTP operation is classified', () => {
  const { paths } = JSON.parse(readFileSync(OPENAPI, 'utf8')) as {
    paths: Record<string, Record<string, HttpOperation>>
  }
  const signs = /"(text\/event-stream|application\/x-ndjson|waitMs|timeoutMs|follow|101)"/
  const operations = Object.values(paths)
    .flatMap((methods) => Object.values(methods))
    .map((each) => ({
      name: each.operationId,
      staysOpen: each['x-own-body'] === true || signs.test(JSON.stringify(each)),
    }))
  assertClassified(
    operations,
    HTTP_CASES.map(({ operation }) => operation),
    IMMEDIATE_HTTP,
  )
})
