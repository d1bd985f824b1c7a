import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { replay } from '../metadata/apply-records.ts'
import { decodeMetadataRecord, encodeMetadataRecord } from '../metadata/metadata-codec.ts'
import { EMPTY_IMAGE, type MetadataImage } from '../metadata/metadata-image.ts'
import { imageOfRows, rowChanges } from '../metadata/metadata-rows.ts'
import type { Acl, SecurityRecord } from '../metadata/security-image.ts'
import type { DecisionContext } from './commands.ts'
import { decideOnce } from './decide.ts'

const ID = '0123456789abcdef'.repeat(2)
const CREDENTIAL: SecurityRecord = {
  type: 'credential-set',
  user: 'alice',
  mechanism: 'SCRAM-SHA-256',
  salt: 'c2FsdA==',
  storedKey: 'a2V5',
  serverKey: 'a2V5',
  iterations: 4096,
}
const ACL: Acl = {
  id: ID,
  resourceType: 'topic',
  pattern: 'prefixed',
  name: 'app-',
  principal: 'User:alice',
  host: '*',
  operation: 'read',
  permission: 'allow',
}
const QUOTA: SecurityRecord = { type: 'quota-set', entity: { user: 'alice' }, key: 'producer_byte_rate', value: 1000 }

function founded(): MetadataImage {
  const controllers = [{ brokerId: 1, generation: 0 }]
  return replay(EMPTY_IMAGE, [{ type: 'cluster-founded', clusterId: 'c', controllers, featureLevel: 6 }])
}

let serial = 0
function change(image: MetadataImage, records: readonly SecurityRecord[]): MetadataImage | StratalogError {
  const context = { newTopicId: () => ID } as unknown as DecisionContext
  const decision = decideOnce(image, `command-${++serial}`, { type: 'change-security', records }, context)
  if (decision instanceof StratalogError) return decision
  const stored = decision.records.map((record) => decodeMetadataRecord(encodeMetadataRecord(record), 'a record'))
  return replay(image, stored)
}

function changed(image: MetadataImage, records: readonly SecurityRecord[]): MetadataImage {
  const next = change(image, records)
  assert.ok(!(next instanceof StratalogError), String(next))
  return next
}

test('users, ACLs and quotas are added idempotently, survive a restart, and can be removed', () => {
  const all: readonly SecurityRecord[] = [CREDENTIAL, { type: 'acl-added', ...ACL }, QUOTA]
  const image = changed(founded(), all)
  const { credentials, acls, quotas, secret } = image.security
  assert.deepEqual([credentials.size, acls.size, quotas.size], [1, 1, 1])
  assert.equal(secret, ID + ID)
  // An equal ACL under another id is the same one.
  assert.equal(changed(image, [{ type: 'acl-added', ...ACL, id: 'f'.repeat(32) }, QUOTA]).security, image.security)
  // Nor is one there twice when a command names it twice; but it can be replaced.
  const twice = ['a', 'b'].map((digit) => ({ type: 'acl-added', ...ACL, id: digit.repeat(32) }) as const)
  assert.equal(changed(founded(), twice).security.acls.size, 1)
  const replaced = changed(image, [{ type: 'acl-removed', id: ID }, twice[0]!])
  assert.deepEqual([...replaced.security.acls.keys()], [twice[0]!.id])
  assert.deepEqual([...image.security.acls.keys()], [ID])
  const rows = rowChanges(EMPTY_IMAGE, image).flatMap((row) =>
    row.kind === 'put' ? [[row.key, row.value] as const] : [],
  )
  assert.deepEqual(imageOfRows(rows).security, image.security)
  const removals = [
    { type: 'credential-removed', user: 'alice', mechanism: 'SCRAM-SHA-256' },
    { type: 'acl-removed', id: ID },
    { type: 'quota-removed', entity: { user: 'alice' }, key: 'producer_byte_rate' },
  ] as const
  const emptied = changed(image, removals)
  assert.deepEqual([...emptied.security.credentials, ...emptied.security.acls, ...emptied.security.quotas], [])
  assert.equal(emptied.security.secret, secret)
  const deleted = rowChanges(image, emptied).filter(({ kind }) => kind === 'delete')
  assert.equal(deleted.length, 3)
  assert.equal(changed(emptied, removals).security, emptied.security)
})
