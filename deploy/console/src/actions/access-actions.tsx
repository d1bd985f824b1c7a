/** Dialogs for users and ACLs. An `Action`'s `cliArgs` are the arguments of the equivalent CLI command. */
import type { Acl } from '@stratalog/proto/http-api'
import { useState } from 'preact/hooks'
import { callApi } from '../api/client.ts'
import { openDialog } from '../frame/dialog.tsx'
import { Action, Field, type Preview } from './action.tsx'

/** @param user the user whose password to change; null to add a user. */
export function openSetPassword(user: string | null): void {
  openDialog(user === null ? 'Add a user' : `New password for ${user}`, () => <SetPassword existingUser={user} />)
}

function SetPassword({ existingUser }: { readonly existingUser: string | null }) {
  const [name, setName] = useState(existingUser ?? '')
  const [password, setPassword] = useState('')
  const preview = async (): Promise<Preview> => {
    if (name === '' || password === '') return { text: 'Needs a name and a password.', isSubmitDisabled: true }
    await callApi('setPassword', { user: name, dryRun: true }, { password })
    return { text: 'The brokers store only a password verifier. ACLs control what the user can do.' }
  }
  return (
    <Action
      previewKey={`${name}\n${password}`}
      preview={preview}
      cliArgs={['user', 'add', [name || 'NAME'], existingUser !== null && '--replace']}
      submitLabel={existingUser === null ? 'Add user' : 'Change password'}
      onSubmit={() => callApi('setPassword', { user: name }, { password })}
    >
      <div class="form">
        {existingUser === null && <Field label="Name" value={name} onInput={setName} />}
        <Field label="Password" type="password" value={password} onInput={setPassword} />
      </div>
    </Action>
  )
}

export function openRemoveUser(user: string): void {
  const preview = async (): Promise<Preview> => {
    await callApi('removeUser', { user, dryRun: true })
    return { text: 'The user can no longer log in with a password. ACLs stay.', tone: 'bad', confirm: user }
  }
  openDialog(`Remove user ${user}`, () => (
    <Action
      previewKey=""
      preview={preview}
      cliArgs={['user', 'remove', [user]]}
      submitLabel="Remove user"
      onSubmit={() => callApi('removeUser', { user })}
    />
  ))
}

const ROLES = {
  'write to the topic': { type: 'topic', operations: ['write', 'create', 'describe'] },
  'read the topic': { type: 'topic', operations: ['read', 'describe'] },
  'read as the group': { type: 'group', operations: ['read'] },
  'do everything with the topic': { type: 'topic', operations: ['all'] },
  'change the cluster': { type: 'cluster', operations: ['alter', 'describe'] },
} as const satisfies Readonly<
  Record<string, { readonly type: Acl['resourceType']; readonly operations: readonly Acl['operation'][] }>
>
type Role = keyof typeof ROLES

export function openAddAcl(): void {
  openDialog('Allow or deny', AddAcl)
}

function AddAcl() {
  const [user, setUser] = useState('')
  const [permission, setPermission] = useState<Acl['permission']>('allow')
  const [role, setRole] = useState<Role>('write to the topic')
  const [name, setName] = useState('')
  const { type, operations } = ROLES[role]
  const isPrefix = name.endsWith('*') && name !== '*'
  const resourceName = type === 'cluster' ? 'kafka-cluster' : isPrefix ? name.slice(0, -1) : name
  const acls = operations.map(
    (operation): Acl => ({
      principal: `User:${user}`,
      host: '*',
      permission,
      operation,
      resourceType: type,
      pattern: isPrefix ? 'prefixed' : 'literal',
      resourceName,
    }),
  )
  const preview = async (): Promise<Preview> => {
    if (user === '' || resourceName === '') return { text: 'Needs a user and a name.', isSubmitDisabled: true }
    const { warnings } = await callApi('createAcls', { dryRun: true }, { acls })
    const verb = permission === 'allow' ? 'may' : 'is denied, despite other ACLs:'
    return warnings.length > 0
      ? { text: warnings.join(' '), tone: 'warn' }
      : { text: `${user === '*' ? 'Any user' : user} ${verb} ${operations.join(', ')}.` }
  }
  const target = type === 'cluster' ? ['--cluster'] : [`--${type}`, resourceName || 'NAME', isPrefix && '--prefix']
  return (
    <Action
      previewKey={JSON.stringify(acls)}
      preview={preview}
      cliArgs={[
        'acl',
        'add',
        `--${permission}`,
        user || 'USER',
        ...operations.flatMap((each) => ['--operation', each]),
        ...target,
      ]}
      submitLabel={permission === 'allow' ? 'Allow' : 'Deny'}
      onSubmit={() => callApi('createAcls', {}, { acls })}
    >
      <div class="form">
        <Field label="User" value={user} onInput={setUser} hint="User name; * matches all users." />
        <Field
          label="Permission"
          value={permission}
          onInput={(value) => setPermission(value as Acl['permission'])}
          options={['allow', 'deny']}
        />
        <Field label="To" value={role} onInput={(value) => setRole(value as Role)} options={Object.keys(ROLES)} />
        {type !== 'cluster' && (
          <Field label="Name" value={name} onInput={setName} hint="A trailing * matches by prefix." />
        )}
      </div>
    </Action>
  )
}

export function openRemoveAcl(acl: Acl): void {
  const { principal, permission, operation, resourceType, resourceName, pattern, host } = acl
  const user = principal.replace(/^User:/, '')
  const preview = async (): Promise<Preview> => {
    await callApi('deleteAcls', { dryRun: true }, { acls: [acl] })
    const effect = permission === 'allow' ? 'is no longer allowed to' : 'is no longer denied to'
    return {
      text: `${user} ${effect} ${operation} ${resourceType} ${resourceName}, unless another ACL applies.`,
      tone: 'warn',
    }
  }
  const target =
    resourceType === 'cluster'
      ? ['--cluster']
      : [`--${resourceType}`, resourceName, pattern === 'prefixed' && '--prefix']
  openDialog('Remove an ACL', () => (
    <Action
      previewKey=""
      preview={preview}
      cliArgs={[
        'acl',
        'remove',
        '--user',
        user,
        '--permission',
        permission,
        '--operation',
        operation,
        '--host',
        host,
        ...target,
      ]}
      submitLabel="Remove"
      onSubmit={() => callApi('deleteAcls', {}, { acls: [acl] })}
    />
  ))
}
