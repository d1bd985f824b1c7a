/** Schemas for the stored form of users, ACLs and quotas. */

import * as v from '@badrap/valita'
import type { Acl, Credential, Quota, SecurityRecord } from './security-image.ts'
import { OPERATIONS } from './security-image.ts'

const text = v.string()
const oneOf = <const Choice extends string>(...choices: Choice[]): v.Type<Choice> =>
  v.union(...choices.map((choice) => v.literal(choice))) as v.Type<Choice>
const name = text.assert((value) => value !== '', 'empty')
const aclId = text.assert((value) => /^[0-9a-f]{32}$/.test(value), 'not an ACL id')
const mechanism = oneOf('SCRAM-SHA-256', 'SCRAM-SHA-512')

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
  resourceType: oneOf('topic', 'group', 'cluster', 'transactional-id', 'delegation-token', 'user'),
  pattern: oneOf('literal', 'prefixed'),
  name,
  principal: name,
  host: name,
  operation: oneOf('all', ...OPERATIONS),
  permission: oneOf('allow', 'deny'),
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
