/** The access page: ACLs, users, quotas, and a permission check. */
import type { Acl, AclList, AclResourceType, Operation, Quota, User } from '@stratalog/proto/http-api'
import { useState } from 'preact/hooks'
import { openAddAcl, openRemoveAcl, openRemoveUser, openSetPassword, userNameOf } from '../actions/access-actions.tsx'
import { openRemoveQuota, openSetQuota } from '../actions/quota-actions.tsx'
import { callApi } from '../api/client.ts'
import { mayAlterCluster, mayAlterClusterConfigs } from '../api/session.ts'
import { useSource } from '../api/source.ts'
import { quotaOwner, quotaValue } from '../format/quotas.ts'
import { PageHead, SectionHead } from '../parts/basics.tsx'
import { Section } from '../parts/section.tsx'
import { CliCommand } from '../parts/shell.tsx'
import { Table } from '../parts/table.tsx'

// A column's `kind` is its CSS class: `p2` columns are hidden on narrow screens. `sr` text is for screen readers only.
const ACL_COLUMNS = [
  { name: 'User' },
  { name: 'Can' },
  { name: 'On' },
  { name: 'From', kind: 'p2' },
  { name: <span class="sr">Remove</span> },
]
const USER_COLUMNS = [{ name: 'User' }, { name: 'Logs in with', kind: 'p2' }, { name: <span class="sr">Change</span> }]
const QUOTA_COLUMNS = [
  { name: 'For' },
  { name: 'Limit' },
  { name: 'Per second and broker', kind: 'num' },
  { name: <span class="sr">Change</span> },
]

export function AccessPage() {
  const acls = useSource('acls', () => callApi('listAcls', {}), 15_000)
  const users = useSource('users', () => callApi('listUsers', {}), 15_000)
  const quotas = useSource('quotas', () => callApi('listQuotas', {}), 15_000)
  return (
    <>
      <PageHead title="Access">
        <span class="grow" />
        {mayAlterCluster() && (
          <button type="button" onClick={openAddAcl}>
            Allow or deny…
          </button>
        )}
      </PageHead>
      <AccessCheck />
      <Section source={acls}>{(list) => <Acls list={list} />}</Section>
      <SectionHead title="Users with a password">
        {mayAlterCluster() && (
          <button type="button" class="quiet" onClick={() => openSetPassword(null)}>
            Add a user…
          </button>
        )}
      </SectionHead>
      <Section source={users}>{(list) => <Users users={list.users} />}</Section>
      <SectionHead title="Quotas">
        {mayAlterClusterConfigs() && (
          <button type="button" class="quiet" onClick={() => openSetQuota(null)}>
            Set a quota…
          </button>
        )}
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
  const acls = useSource('acls', () => callApi('listAcls', {}), 15_000).data.value?.acls
  const needsHost = acls?.some((acl) => acl.host !== '*') ?? true
  const isComplete = user !== '' && (isCluster || name !== '') && (host !== '' || !needsHost)
  return (
    <div class="tools sentence">
      <label for="check-user">Can</label>
      <input
        id="check-user"
        type="text"
        class="short"
        placeholder="user"
        value={user}
        onInput={(event) => setUser(event.currentTarget.value)}
      />
      <select
        aria-label="Do what"
        value={checkIndex}
        onChange={(event) => setCheckIndex(Number(event.currentTarget.value))}
      >
        {CHECKS.map(([text], index) => (
          <option key={text} value={index}>
            {text}
          </option>
        ))}
      </select>
      {!isCluster && (
        <input
          type="text"
          class="short"
          aria-label="Name"
          placeholder="name"
          value={name}
          onInput={(event) => setName(event.currentTarget.value)}
        />
      )}
      {needsHost && (
        <input
          type="text"
          class="short"
          aria-label="From address"
          placeholder="from address"
          value={host}
          onInput={(event) => setHost(event.currentTarget.value)}
        />
      )}
      ?
      <span role="status">
        {isComplete && (
          <CheckResult
            key={`${user} ${checkIndex} ${name}`}
            {...{
              principal: `User:${userNameOf(user)}`,
              ...(needsHost && { host: host.trim() }),
              operation,
              resourceType,
              resourceName: isCluster ? 'kafka-cluster' : name.trim(),
            }}
          />
        )}
      </span>
    </div>
  )
}

function CheckResult(request: {
  readonly principal: string
  readonly host?: string
  readonly operation: Operation
  readonly resourceType: AclResourceType
  readonly resourceName: string
}) {
  const source = useSource(`access ${JSON.stringify(request)}`, () => callApi('checkAccess', request))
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
    return (
      <div class="empty">
        <p>No ACLs. Allow a service to write a topic with:</p>
        <CliCommand words={['acl', 'add', '--allow', 'USER', '--producer', '--topic', 'TOPIC']} />
      </div>
    )
  }
  return (
    <Table label="ACLs" columns={ACL_COLUMNS}>
      {acls.map((acl) => (
        <AclRow key={JSON.stringify(acl)} acl={acl} />
      ))}
    </Table>
  )
}

function AclRow({ acl }: { readonly acl: Acl }) {
  const { principal, permission, operation, host } = acl
  return (
    <tr>
      <td class="name">
        {principal === 'User:*' ? 'all users' : principal.replace(/^User:/, '').replace(/^\s.*|.*\s$/, '"$&"')}
      </td>
      <td>
        {permission === 'deny' && <strong>not </strong>}
        {operation === 'all' ? 'everything' : operation}
      </td>
      <td class="name">{resourceText(acl)}</td>
      <td class="p2 dim">{host === '*' ? 'any address' : host}</td>
      <td class="num">
        {mayAlterCluster() && (
          <button
            type="button"
            class="quiet"
            aria-label={`Remove an ACL of ${principal}`}
            onClick={() => openRemoveAcl(acl)}
          >
            Remove
          </button>
        )}
      </td>
    </tr>
  )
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

function Users({ users }: { readonly users: readonly User[] }) {
  if (users.length === 0) return <p class="dim">None. Certificates and tokens need no entry here.</p>
  return (
    <Table label="Users" columns={USER_COLUMNS}>
      {users.map(({ name, mechanisms }) => (
        <tr key={name}>
          <td>{name}</td>
          <td class="p2 dim">{mechanisms.join(', ')}</td>
          <td class="num">
            {mayAlterCluster() && (
              <>
                <button
                  type="button"
                  class="quiet"
                  aria-label={`New password for ${name}`}
                  onClick={() => openSetPassword(name)}
                >
                  New password
                </button>{' '}
                <button type="button" class="quiet" aria-label={`Remove ${name}`} onClick={() => openRemoveUser(name)}>
                  Remove
                </button>
              </>
            )}
          </td>
        </tr>
      ))}
    </Table>
  )
}

function Quotas({ quotas }: { readonly quotas: readonly Quota[] }) {
  if (quotas.length === 0) return <p class="dim">None: all clients may write and read as much as they can.</p>
  return (
    <Table label="Quotas" columns={QUOTA_COLUMNS}>
      {quotas.map((quota) => (
        <tr key={JSON.stringify(quota)}>
          <td>{quotaOwner(quota)}</td>
          <td>
            <code>{quota.key}</code>
          </td>
          <td class="num">{quotaValue(quota)}</td>
          <td class="num">{mayAlterClusterConfigs() && <QuotaButtons quota={quota} />}</td>
        </tr>
      ))}
    </Table>
  )
}

function QuotaButtons({ quota }: { readonly quota: Quota }) {
  const name = `${quota.key} of ${quotaOwner(quota)}`
  return (
    <>
      <button type="button" class="quiet" aria-label={`Change ${name}`} onClick={() => openSetQuota(quota)}>
        Change
      </button>{' '}
      <button type="button" class="quiet" aria-label={`Remove ${name}`} onClick={() => openRemoveQuota(quota)}>
        Remove
      </button>
    </>
  )
}
