/**
 * Calls every HTTP operation without credentials, without permissions, with only its documented permissions, and with
 * all others.
 */
import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { ERRORS, type ErrorName, GroupsService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { basicAuthHeader, requestHttp, type TestHttpResponse } from '../../testing/clients/http-request.ts'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { unauditedRequests } from '../../testing/permissions/audited-rows.ts'
import { ACL, type HttpRow, type HttpTarget, httpRows } from '../../testing/permissions/http-rows.ts'
import {
  actualDenial,
  DELETED_TOPIC,
  expectedDenial,
  GROUP,
  PERMISSIONS,
  type PermissionName,
  TABLE_TOPIC,
  TIERED_TOPIC,
  TOPIC,
} from '../../testing/permissions/permission-rows.ts'
import { startTestBroker, type TestBroker } from '../../testing/test-broker.ts'

const ADMIN = basicAuthHeader('admin', 'secret')
const ALICE = basicAuthHeader('alice', 'a')

const rows = httpRows()
let broker: TestBroker
let directory: string

function ask(
  method: string,
  path: string,
  body: unknown,
  headers: Readonly<Record<string, string>>,
): Promise<TestHttpResponse> {
  return requestHttp(broker.bootstrap, path, { method, headers, ...(body === undefined ? {} : { body }) })
}

async function asAdmin(method: string, path: string, body?: unknown): Promise<TestHttpResponse> {
  const response = await ask(method, path, body, ADMIN)
  assert.ok(response.status < 300, `${method} ${path}: ${response.text}`)
  return response
}

const target: HttpTarget = {
  http: async (method, path, body, headers) => {
    const { json, status } = await ask(method, path, body, { ...ALICE, ...headers })
    const error = json?.['error'] as { readonly code: ErrorName; readonly message: string } | null | undefined
    assert.ok(status !== 500, `${method} ${path}: ${error?.message}`)
    return error ? { code: ERRORS[error.code].code, message: error.message } : json
  },
}

/** Grants alice exactly these permissions. */
async function grant(permissions: readonly PermissionName[]): Promise<void> {
  const { json } = await asAdmin('GET', '/v1/acls')
  await asAdmin('DELETE', '/v1/acls', { acls: json?.['acls'] })
  const acls = permissions.map((right) => {
    const [operation, resourceType] = right.split(' ')
    const resourceName = resourceType === 'cluster' ? 'kafka-cluster' : '*'
    const who = { principal: 'User:alice', host: '*', permission: 'allow', pattern: 'literal' }
    return { ...who, operation, resourceType, resourceName }
  })
  await asAdmin('POST', '/v1/acls', { acls })
}

/** @returns the rows that are answered differently from the table. */
async function differences(wanted: readonly HttpRow[], granted: readonly PermissionName[]): Promise<string[]> {
  await grant(granted)
  const found: string[] = []
  for (const row of wanted) {
    const expected = expectedDenial(row, granted)
    const actual = await actualDenial(row, target)
    if (actual !== expected) found.push(`${row.operationId} ${row.remark}: ${actual}, not ${expected}`)
  }
  return found
}

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'stratalog-rights-'))
  const file = join(directory, 'password')
  await writeFile(file, 'secret')
  const settings = { auth: 'required', authorization: 'on', 'super.users': 'User:admin', 'super.password.file': file }
  broker = await startTestBroker({
    settings: { ...settings, 'remote.storage.url': pathToFileURL(join(directory, 'bucket')).href },
  })
  await asAdmin('PUT', '/v1/users/alice', { password: 'a' })
  await asAdmin('POST', '/v1/topics', { name: TOPIC })
  await asAdmin('POST', '/v1/topics', { name: DELETED_TOPIC })
  await asAdmin('POST', '/v1/topics', { name: TIERED_TOPIC, settings: { 'remote.storage.enable': 'true' } })
  await asAdmin('POST', '/v1/topics', { name: TABLE_TOPIC, settings: { 'table.location': join(directory, 'table') } })
  await asAdmin('DELETE', `/v1/topics/${DELETED_TOPIC}`)
  await asAdmin('POST', '/v1/queues/jobs', 'for the list of queues')
  using client = new WireClient(broker.bootstrap)
  const commit = { groupId: GROUP, memberEpoch: -1, offsets: [{ topic: TOPIC, partition: 0, offset: 0 }] }
  await client.call(GroupsService.findCoordinator, { groupId: GROUP }, ADMIN)
  await until(async () => {
    const response = await client.call(GroupsService.commitOffsets, commit, ADMIN).catch(() => null)
    return response !== null && (response.offsets[0]?.error ?? null) === null
  }, 'a committed offset')
})
after(async () => {
  await broker[Symbol.asyncDispose]()
  await rm(directory, { recursive: true })
})

test('without authentication, only public operations are served', async () => {
  const found: string[] = []
  for (const row of rows) {
    let status = 0
    const send = async (method: string, path: string, body: unknown): Promise<unknown> => {
      status = (await ask(method, path, body, {})).status
      return null
    }
    await row.send({ http: send })
    // A wrong password is refused, too.
    const isRefused = status === 401 && row.operationId !== 'logIn'
    if (isRefused === row.isOpen) found.push(`${row.operationId}: ${status}`)
  }
  assert.deepEqual(found, [])
})

test('without permissions, everything that needs one is denied or omitted', async () => {
  assert.deepEqual(await differences(rows, []), [])
})

test('each operation succeeds with only the permissions that it needs', async () => {
  const byPermissions = new Map<string, HttpRow[]>()
  for (const row of rows) {
    const key = JSON.stringify(row.needs.map(({ anyOf }) => anyOf[0]))
    byPermissions.set(key, [...(byPermissions.get(key) ?? []), row])
  }
  const found: string[] = []
  for (const [key, group] of byPermissions)
    found.push(...(await differences(group, JSON.parse(key) as PermissionName[])))
  assert.deepEqual(found, [])
})

test('each operation is denied with all permissions except those that it needs', async () => {
  const needed = new Set(rows.flatMap(({ needs }) => needs.map(({ anyOf }) => JSON.stringify(anyOf))))
  const found: string[] = []
  for (const key of needed) {
    const anyOf = JSON.parse(key) as PermissionName[]
    const enough = (right: PermissionName): boolean =>
      expectedDenial({ needs: [{ anyOf, denial: 29 }] }, [right]) === null
    const others = PERMISSIONS.filter((right) => !enough(right))
    const group = rows.filter(({ needs }) => needs.some((need) => JSON.stringify(need.anyOf) === key))
    found.push(...(await differences(group, others)))
  }
  assert.deepEqual(found, [])
})

test('every administrative operation is written to the audit log', async () => {
  await grant(PERMISSIONS)
  const prepare = async (): Promise<void> => {
    await asAdmin('PUT', '/v1/users/bob', { password: 'b' })
    await asAdmin('POST', '/v1/acls', { acls: [ACL] })
  }
  assert.deepEqual(await unauditedRequests(rows, target, prepare), [])
})
