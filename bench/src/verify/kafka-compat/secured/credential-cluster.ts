/** Three brokers that accept passwords, certificates and tokens, set up with the commands of docs/security.md. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { TokenIssuer } from '@stratalog/broker/testing'
import { freePorts } from 'stratalog'
import { BenchCluster } from '../../chaos/broker/bench-cluster.ts'
import { Host } from '../../chaos/recovery/host.ts'
import type { ClientAccess } from '../clients.ts'

export type CredentialCluster = BenchCluster<Host> & { readonly tokens: TokenIssuer }

/** The only host in the brokers' certificates. */
export const HOST = '127.0.0.1'

/** The cluster runs commands as the administrator. */
export async function startWithCredentials(
  extraSettings: Readonly<Record<string, string>> = {},
): Promise<CredentialCluster> {
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-secured-'))
  const tokens = new TokenIssuer()
  const started = await BenchCluster.start<Host>(directory, async (cluster) => {
    cluster.resources.defer(() => rm(directory, { recursive: true, force: true }))
    const addresses = (await freePorts(3)).map((port) => `${HOST}:${port}`)
    const brokers = addresses.flatMap((address, index) => ['--broker', `${index + 1}=${address}`])
    for (const ca of ['trusted', 'untrusted'])
      await cluster.run(['security', 'init', '--dir', join(directory, ca), ...brokers])
    cluster.environment = { STRATALOG_PROFILE: securityPath(cluster, 'admin/client.env') }
    await writeFile(join(directory, 'keys.json'), tokens.keys)
    const settings = { ...extraSettings, ...tokens.settings(join(directory, 'keys.json')) }
    const flags = Object.entries(settings).flatMap(([name, value]) => ['--set', `${name}=${value}`])
    const starts = addresses.map((address, index) => {
      const name = `broker-${index + 1}`
      const host = cluster.add(new Host({ brokerId: index + 1, directory: join(directory, name), address }))
      host.start(['broker', '--config', securityPath(cluster, `${name}/broker.toml`), '--data', host.dataDir, ...flags])
      return host.waitUntilReady()
    })
    await Promise.all(starts)
  })
  return Object.assign(started, { tokens })
}

/** Returns the path of a file that `security init` wrote. The brokers trust only the `trusted` CA. */
export function securityPath(
  { directory }: BenchCluster,
  name: string,
  ca: 'trusted' | 'untrusted' = 'trusted',
): string {
  return join(directory, ca, name)
}

/** Returns the administrator's connection settings for Stratalog's own client. */
export async function adminAccess(
  cluster: BenchCluster,
): Promise<ClientAccess & { readonly auth: { readonly user: string; readonly password: string } }> {
  const ca = await readFile(securityPath(cluster, 'ca.pem'))
  const password = await readFile(securityPath(cluster, 'broker-1/admin.password'), 'utf8')
  return { bootstrap: cluster.bootstrap, tls: { ca }, auth: { user: 'admin', password } }
}
