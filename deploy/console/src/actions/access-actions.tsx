/** Dialogs for users and ACLs. An `Action`'s `cliArgs` are the arguments of the equivalent CLI command. */
import type { Acl } from '@stratalog/proto/http-api'
import { callApi } from '../api/client.ts'
import { idlePreview, lossPreview, openAction, openConfirmation, type Preview, useField } from './action.tsx'

/** @param existingUser the user whose password to change; null to add a user. */
export function openSetPassword(existingUser: string | null): void {
  openAction(existingUser === null ? 'Add a user' : `New password for ${existingUser}`, () => {
    const [nameText, nameField] = useField('Name', '')
    const name = existingUser ?? nameText.trim()
    const parameters = { user: name, replace: existingUser !== null }
    const [password, passwordField] = useField('Password', '', { type: 'password' })
    const preview = async (): Promise<Preview> => {
      if (name === '' || password === '') return idlePreview('Needs a name and a password.')
      await callApi('setPassword', { ...parameters, dryRun: true }, { password })
      return { text: 'The brokers store only a password verifier. ACLs control what the user can do.' }
    }
    return {
      previewKey: `${name}\n${password}`,
      preview,
      cliArgs: ['user', 'add', [name || 'NAME'], existingUser !== null && '--replace'],
      submitLabel: existingUser === null ? 'Add user' : 'Change password',
      onSubmit: () => callApi('setPassword', parameters, { password }),
      fields: [existingUser === null && nameField, passwordField],
    }
  })
}

export function openRemoveUser(user: string): void {
  openConfirmation(`Remove user ${user}`, {
    async preview() {
      await callApi('removeUser', { user, dryRun: true })
      return { text: 'The user can no longer log in with a password. ACLs stay.', tone: 'bad', confirm: user }
    },
    cliArgs: ['user', 'remove', [user]],
    submitLabel: 'Remove user',
    onSubmit: () => callApi('removeUser', { user }),
  })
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

/** Accepts a principal too. */
export function userNameOf(text: string): string {
  return text.trim().replace(/^User:/, '')
}

export function openAddAcl(): void {
  openAction('Allow or deny', () => {
    const [userText, userField] = useField('User', '', { hint: 'User name; * matches all users.' })
    const [permission, permissionField] = useField<Acl['permission']>('Permission', 'allow', {
      options: ['allow', 'deny'],
    })
    const [role, roleField] = useField<Role>('To', 'write to the topic', { options: Object.keys(ROLES) })
    const [nameText, nameField] = useField('Name', '', { hint: 'A trailing * matches by prefix.' })
    const [user, name] = [userNameOf(userText), nameText.trim()]
    const { type } = ROLES[role]
    // The other operations of a role are also needed by other roles, so only the first is denied.
    const operations = ROLES[role].operations.slice(0, permission === 'deny' ? 1 : undefined)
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
      if (user === '' || resourceName === '') return idlePreview('Needs a user and a name.')
      const { warnings } = await callApi('createAcls', { dryRun: true }, { acls })
      if (permission === 'deny' && type === 'cluster')
        return lossPreview(`${user} can no longer administer the cluster.`, user)
      const verb = permission === 'allow' ? 'may' : 'is denied, despite other ACLs:'
      return warnings.length > 0
        ? { text: warnings.join(' '), tone: 'warn' }
        : { text: `${user === '*' ? 'Any user' : user} ${verb} ${operations.join(', ')}.` }
    }
    const target = type === 'cluster' ? ['--cluster'] : [`--${type}`, resourceName || 'NAME', isPrefix && '--prefix']
    return {
      previewKey: JSON.stringify(acls),
      preview,
      cliArgs: [
        'acl',
        'add',
        `--${permission}`,
        user || 'USER',
        ...operations.flatMap((each) => ['--operation', each]),
        ...target,
      ],
      submitLabel: permission === 'allow' ? 'Allow' : 'Deny',
      onSubmit: () => callApi('createAcls', {}, { acls }),
      fields: [userField, permissionField, roleField, type !== 'cluster' && nameField],
    }
  })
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
      confirm: resourceType === 'cluster' && permission === 'allow' ? user : null,
    }
  }
  const target =
    resourceType === 'cluster'
      ? ['--cluster']
      : [`--${resourceType}`, resourceName, pattern === 'prefixed' && '--prefix']
  openConfirmation('Remove an ACL', {
    preview,
    cliArgs: [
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
    ],
    submitLabel: 'Remove',
    onSubmit: () => callApi('deleteAcls', {}, { acls: [acl] }),
  })
}
