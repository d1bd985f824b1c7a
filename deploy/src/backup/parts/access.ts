/** Saves and restores users, ACLs and quotas. A restore keeps what the cluster already has. */

import type { BackupCredential } from '@stratalog/bucket'
import { usersFileName } from '@stratalog/bucket/backup'
import {
  type Acl,
  type Client,
  type EntityQuotas,
  isStratalogError,
  StratalogError,
  sendChange,
  sendRequest,
} from '@stratalog/client'
import { AdminService, nameOfCode, pluralize, SCRAM_MECHANISMS, type stratalog } from '@stratalog/proto'
import { usageError } from '../../diagnostics/command-error.ts'
import type { BackupPass, BackupRun } from '../backup-run.ts'
import { formatNames } from '../backup-summary.ts'
import { type RestoreRun, restoreItem } from '../restore-run.ts'

/** Maximum number of ACLs per request. */
const ACLS_PER_REQUEST = 1_000

/** Errors: CLUSTER_AUTHORIZATION_FAILED. */
export async function saveAccess({ client, writer, options }: BackupRun, pass: BackupPass): Promise<void> {
  if (!options.withAccess) return
  const { signal } = options
  const { security } = client.admin
  try {
    const credentials = await readCredentials(client, signal)
    const acls = await security.listAcls({}, { signal })
    const quotas = await security.listQuotas({ signal })
    const users = await writer.writeFile(usersFileName, Buffer.from(`${JSON.stringify(credentials, null, 1)}\n`))
    pass.access = { users, acls, quotas }
  } catch (error) {
    if (!isStratalogError(error, 'CLUSTER_AUTHORIZATION_FAILED')) throw error
    const hint = 'Saving users needs Alter on the cluster. Omit them with --no-access.'
    throw new StratalogError(error.code, error.message, { cause: error, hint })
  }
}

async function readCredentials(client: Client, signal: AbortSignal): Promise<BackupCredential[]> {
  const { users } = await sendRequest(client, AdminService.exportUsers, {}, { signal })
  return users.flatMap(({ name, verifiers }) =>
    verifiers.map(({ mechanism, iterations, salt, storedKey, serverKey }) => ({
      user: name,
      mechanism: nameOfCode(SCRAM_MECHANISMS, mechanism) ?? `unknown-${mechanism}`,
      iterations,
      salt: base64(salt),
      storedKey: base64(storedKey),
      serverKey: base64(serverKey),
    })),
  )
}

function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('base64')
}

/** Errors: CLUSTER_AUTHORIZATION_FAILED and other cluster errors. */
export async function restoreAccess(run: RestoreRun): Promise<void> {
  const { client, reader, plan, options } = run
  if (plan.access === null) return
  const { users } = plan.access
  const acls = plan.access.acls as readonly Acl[]
  const quotas = plan.access.quotas as readonly EntityQuotas[]
  const { signal } = options
  let savedCredentials: BackupCredential[] = []
  await restoreItem(run, 'the users', async () => {
    const lines = await Array.fromAsync(reader.readLines(users))
    savedCredentials = JSON.parse(lines.join('')) as BackupCredential[]
  })
  const { security } = client.admin
  const existingUsers = new Set((await security.listUsers([], { signal })).map(({ name }) => name))
  const credentials = Map.groupBy(savedCredentials, ({ user }) => user)
  for (const [user, userCredentials] of credentials) {
    if (existingUsers.has(user)) continue
    await sendChange(client, AdminService.setPassword, { user, verifiers: userCredentials.map(verifierOf) }, { signal })
  }
  await addAcls(client, acls, signal)
  await addQuotas(client, quotas, signal)
  const keptUsers = [...credentials.keys()].filter((user) => existingUsers.has(user))
  const userCount = credentials.size - keptUsers.length
  run.access = { userCount, keptUsers, aclCount: acls.length, quotaCount: quotas.length }
  if (keptUsers.length === 0) return
  options.onWarning({
    code: 'USERS_KEPT',
    message: `kept the existing password of ${pluralize(keptUsers.length, 'user')}: ${formatNames(keptUsers)}`,
    hint: 'change a password with `stratalog user add NAME --replace`',
  })
}

export async function addAcls(
  { admin: { security } }: Client,
  acls: readonly Acl[],
  signal: AbortSignal,
): Promise<void> {
  for (let at = 0; at < acls.length; at += ACLS_PER_REQUEST) {
    await security.createAcls(acls.slice(at, at + ACLS_PER_REQUEST), { signal, allowUnenforced: true })
  }
}

/** A value that the cluster already has is kept. */
export async function addQuotas(
  { admin: { security } }: Client,
  quotas: readonly EntityQuotas[],
  signal: AbortSignal,
): Promise<void> {
  const clusterQuotas = await security.listQuotas({ signal })
  for (const { entity, quotas: saved } of quotas) {
    const existingQuotas =
      clusterQuotas.find((other) => JSON.stringify(other.entity) === JSON.stringify(entity))?.quotas ?? {}
    const set = Object.fromEntries(Object.entries(saved).filter(([key]) => !Object.hasOwn(existingQuotas, key)))
    if (Object.keys(set).length > 0) await security.setQuotas(entity, { set }, { signal })
  }
}

function verifierOf(credential: BackupCredential): stratalog.v1.PasswordVerifier.$Properties {
  const { user, mechanism, iterations, salt, storedKey, serverKey } = credential
  const code = Object.entries(SCRAM_MECHANISMS).find(([name]) => name === mechanism)?.[1]
  if (code === undefined) {
    throw usageError(
      `this release does not know ${mechanism}, with which ${user} authenticates`,
      'use a later release, or --no-access',
    )
  }
  const bytes = (text: string): Buffer => Buffer.from(text, 'base64')
  return { mechanism: code, iterations, salt: bytes(salt), storedKey: bytes(storedKey), serverKey: bytes(serverKey) }
}
