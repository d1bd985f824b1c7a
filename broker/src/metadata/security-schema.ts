/** Schemas for the stored form of users, ACLs and quotas. */
import * as v from '@badrap/valita'
import type { Acl, Credential, Quota, SecurityRecord } from './security-image.ts'

const text = v.string()
const name = text.assert((value) => value !== '', 'empty')
const aclId = text.assert((value) => /^[0-9a-f]{32}$/.test(value), 'not an ACL id')
const mechanism = v.union(v.literal('SCRAM-SHA-256'), v.literal('SCRAM-SHA-512'))

const credentialFields = {
  user: name,
  mechanism,
  salt: text,
  storedKey: text,
  serverKey: text,
  iterations: v.number().assert((value) => Number.isSafeInteger(value) && value > 0, 'out of range'),
}

const aclFields = {
  id: aclId,
  resourceType: v.union(
    ...(['topic', 'group', 'cluster', 'transactional-id', 'delegation-token', 'user'] as const).map((type) =>
      v.literal(type),
    ),
  ) as v.Type<Acl['resourceType']>,
  pattern: v.union(v.literal('literal'), v.literal('prefixed')),
  name,
  principal: name,
  host: name,
  operation: v.union(
    ...(['all', 'read', 'write', 'create', 'delete', 'alter', 'describe'] as const).map((each) => v.literal(each)),
    ...(['cluster-action', 'describe-configs', 'alter-configs', 'idempotent-write'] as const).map((each) =>
      v.literal(each),
    ),
    ...(['create-tokens', 'describe-tokens'] as const).map((each) => v.literal(each)),
  ) as v.Type<Acl['operation']>,
  permission: v.union(v.literal('allow'), v.literal('deny')),
}

const entity = v.object({
  user: text.nullable().optional(),
  clientId: text.nullable().optional(),
  address: text.nullable().optional(),
})
const quotaFields = { entity, key: name, value: v.number() }

export const credentialSchema: v.Type<Credential> = v.object(credentialFields)
export const aclSchema: v.Type<Acl> = v.object(aclFields)
export const quotaSchema: v.Type<Quota> = v.object(quotaFields)
/** The cluster's secret: 64 hexadecimal digits. */
export const secretSchema: v.Type<string> = text.assert((value) => /^[0-9a-f]{64}$/.test(value), 'not a secret')

export const securityRecordSchema: v.Type<SecurityRecord> = v.union(
  v.object({ type: v.literal('credential-set'), ...credentialFields }),
  v.object({ type: v.literal('credential-removed'), user: name, mechanism }),
  v.object({ type: v.literal('acl-added'), ...aclFields }),
  v.object({ type: v.literal('acl-removed'), id: aclId }),
  v.object({ type: v.literal('quota-set'), ...quotaFields }),
  v.object({ type: v.literal('quota-removed'), entity, key: name }),
  v.object({ type: v.literal('secret-made'), secret: secretSchema }),
)
