/** The access page: ACLs, users, quotas, and a permission check. */
import type { Acl, AclList, AclResourceType, Operation, Quota, User } from '@stratalog/proto/http-api'
import { useState } from 'preact/hooks'
import { openAddAcl, openRemoveAcl, openRemoveUser, openSetPassword, userNameOf } from '../actions/access-actions.tsx'
import { openRemoveQuota, openSetQuota } from '../actions/quota-actions.tsx'
import type { Parameters } from '../api/operations.ts'
import { mayDo } from '../api/session.ts'
import { useApi } from '../api/source.ts'
import { quotaOwner, quotaValue } from '../format/quotas.ts'
import { PageHead, SectionHead } from '../parts/basics.tsx'
import { Button, ItemButton, QuietButton, Select, ShortInput } from '../parts/controls.tsx'
import { Section } from '../parts/section.tsx'
import { FirstStep } from '../parts/shell.tsx'
import { column, hidden, Table, type TableColumn } from '../parts/table.tsx'

// A column's `kind` is its CSS class: `p2` columns are hidden on narrow screens. `sr` text is for screen readers only.
const ACL_COLUMNS: readonly TableColumn<Acl>[] = [
  column('User', 'name', ({ principal }) =>
    principal === 'User:*' ? 'all users' : principal.replace(/^User:/, '').replace(/^\s.*|.*\s$/, '"$&"'),
  ),
  column('Can', '', ({ permission, operation }) => (
    <>
      {permission === 'deny' && <strong>not </strong>}
      {operation === 'all' ? 'everything' : operation}
    </>
  )),
  column('On', 'name', resourceText),
  column('From', 'p2 dim', ({ host }) => (host === '*' ? 'any address' : host)),
  column(hidden('Remove'), 'num', (acl) => mayDo('alter-cluster') && removeButton(acl)),
]
const USER_COLUMNS: readonly TableColumn<User>[] = [
  column('User', '', ({ name }) => name),
  column('Logs in with', 'p2 dim', ({ mechanisms }) => mechanisms.join(', ')),
  column(hidden('Change'), 'num', ({ name }) => mayDo('alter-cluster') && <UserButtons name={name} />),
]
const QUOTA_COLUMNS: readonly TableColumn<Quota>[] = [
  column('For', '', quotaOwner),
  column('Limit', '', ({ key }) => <code>{key}</code>),
  column('Per second and broker', 'num', quotaValue),
  column(hidden('Change'), 'num', (quota) => mayDo('alter-cluster-configs') && <QuotaButtons quota={quota} />),
]

export function AccessPage() {
  const acls = useApi('listAcls', {}, 15_000)
  const users = useApi('listUsers', {}, 15_000)
  const quotas = useApi('listQuotas', {}, 15_000)
  return (
    <>
      <PageHead title="Access">
        <span class="grow" />
        {mayDo('alter-cluster') && <Button text="Allow or deny…" onClick={openAddAcl} />}
      </PageHead>
      <AccessCheck />
      <Section source={acls}>{(list) => <Acls list={list} />}</Section>
      <SectionHead title="Users with a password">
        {mayDo('alter-cluster') && <QuietButton text="Add a user…" onClick={() => openSetPassword(null)} />}
      </SectionHead>
      <Section source={users}>{(list) => <Users users={list.users} />}</Section>
      <SectionHead title="Quotas">
        {mayDo('alter-cluster-configs') && <QuietButton text="Set a quota…" onClick={() => openSetQuota(null)} />}
      </SectionHead>
      <Section source={quotas}>{(list) => <Quotas quotas={list.quotas} />}</Section>
    </>
  )
}

const CHECKS: readonly (readonly [text: string, operation: Operation, type: AclResourceType])[] = [
  ['read topic', 'read', 'topic'],
  ['write to topic', 'write', 'topic'],
  ['delete topic', 'delete', 'topic'],
  ['read as group', 'read', 'group'],
  ['change the cluster', 'alter', 'cluster'],
]

/** A form that reads as a question, such as "Can [user] [write to topic] [name]?", followed by the result. */
function AccessCheck() {
  const [user, setUser] = useState('')
  const [checkIndex, setCheckIndex] = useState(1)
  const [name, setName] = useState('')
  const [, operation, resourceType] = CHECKS[checkIndex]!
  const isCluster = resourceType === 'cluster'
  const [host, setHost] = useState('')
  const acls = useApi('listAcls', {}, 15_000).data.value?.acls
  const needsHost = acls?.some((acl) => acl.host !== '*') ?? true
  const isComplete = user !== '' && (isCluster || name !== '') && (host !== '' || !needsHost)
  return (
    <div class="tools sentence">
      <label for="check-user">Can</label>
      <ShortInput id="check-user" placeholder="user" value={user} onInput={setUser} />
      <Select
        aria-label="Do what"
        choices={CHECKS.map(([text], index) => [String(index), text] as const)}
        value={String(checkIndex)}
        onChoose={(index) => setCheckIndex(Number(index))}
      />
      {!isCluster && <ShortInput aria-label="Name" placeholder="name" value={name} onInput={setName} />}
      {needsHost && <ShortInput aria-label="From address" placeholder="from address" value={host} onInput={setHost} />}?
      <span role="status">
        {isComplete && (
          <CheckResult
            key={`${user} ${checkIndex} ${name}`}
            principal={`User:${userNameOf(user)}`}
            {...(needsHost && { host: host.trim() })}
            operation={operation}
            resourceType={resourceType}
            resourceName={isCluster ? 'kafka-cluster' : name.trim()}
          />
        )}
      </span>
    </div>
  )
}

function CheckResult(request: Parameters<'checkAccess'>) {
  const source = useApi('checkAccess', request)
  const result = source.data.value
  if (result === null) return <>{source.error.value?.message}</>
  const { isAllowed, by, isEnforced } = result
  return (
    <>
      <strong>{isAllowed ? 'Yes.' : 'No.'}</strong>{' '}
      <span class="dim">
        {by === 'default' ? (isAllowed ? 'Nothing forbids it.' : 'No ACL allows it.') : `Because of: ${by}.`}
        {!isEnforced && ' ACLs are not enforced: the setting authorization is off.'}
      </span>
    </>
  )
}

function Acls({ list: { acls } }: { readonly list: AclList }) {
  if (acls.length === 0) {
    const words = ['acl', 'add', '--allow', 'USER', '--producer', '--topic', 'TOPIC']
    return <FirstStep text="No ACLs. Allow a service to write a topic with:" words={words} />
  }
  return <Table label="ACLs" columns={ACL_COLUMNS} items={acls} keyOf={JSON.stringify} />
}

export function resourceText({ resourceType, pattern, resourceName }: Acl) {
  if (resourceType === 'cluster') return <>the cluster</>
  if (resourceName === '*') return <>every {resourceType}</>
  return (
    <>
      {pattern === 'prefixed' ? `${resourceType}s ` : `${resourceType} `}
      <code>{pattern === 'prefixed' ? `${resourceName}…` : resourceName}</code>
    </>
  )
}

function removeButton(acl: Acl) {
  return <ItemButton text="Remove" item={`an ACL of ${acl.principal}`} onClick={() => openRemoveAcl(acl)} />
}

function Users({ users }: { readonly users: readonly User[] }) {
  if (users.length === 0) return <p class="dim">None. Certificates and tokens need no entry here.</p>
  return <Table label="Users" columns={USER_COLUMNS} items={users} keyOf={({ name }) => name} />
}

function UserButtons({ name }: { readonly name: string }) {
  return (
    <>
      <ItemButton text="New password" item={`for ${name}`} onClick={() => openSetPassword(name)} />{' '}
      <ItemButton text="Remove" item={name} onClick={() => openRemoveUser(name)} />
    </>
  )
}

function Quotas({ quotas }: { readonly quotas: readonly Quota[] }) {
  if (quotas.length === 0) return <p class="dim">None: all clients may write and read as much as they can.</p>
  return <Table label="Quotas" columns={QUOTA_COLUMNS} items={quotas} keyOf={JSON.stringify} />
}

function QuotaButtons({ quota }: { readonly quota: Quota }) {
  const name = `${quota.key} of ${quotaOwner(quota)}`
  return (
    <>
      <ItemButton text="Change" item={name} onClick={() => openSetQuota(quota)} />{' '}
      <ItemButton text="Remove" item={name} onClick={() => openRemoveQuota(quota)} />
    </>
  )
}
