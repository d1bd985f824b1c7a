/** Builds the environment variables that pass credentials to the programs in `bench/programs/kafka`; see its README. */
import { createHash } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { type CredentialCluster, securityPath } from './credential-cluster.ts'

/** An authentication mechanism. `Basic` sends the user and password with each call, as gRPC clients do. */
export type Mechanism = 'SCRAM-SHA-512' | 'SCRAM-SHA-256' | 'PLAIN' | 'OAUTHBEARER' | 'Basic'

export interface Credentials {
  readonly mechanism: Mechanism
  readonly user: string
  /** The password, or the token for OAUTHBEARER. */
  readonly password: string
  /** The CA that the client trusts. The brokers use the `trusted` one, which is the default. */
  readonly ca?: 'trusted' | 'untrusted'
}

export async function environmentOf(
  cluster: CredentialCluster,
  credentials: Credentials,
): Promise<Record<string, string>> {
  const { mechanism, user, password } = credentials
  const ca = securityPath(cluster, 'ca.pem', credentials.ca)
  return {
    STRATALOG_TLS_CA: await readFile(ca, 'utf8'),
    STRATALOG_USER: user,
    STRATALOG_PASSWORD: password,
    KAFKA_CA: ca,
    KAFKA_MECHANISM: mechanism,
    KAFKA_USER: user,
    KAFKA_PASSWORD: password,
    KAFKA_PROPERTIES: await writeProperties(cluster, credentials),
  }
}

/**
 * Writes a copy of the `client.properties` from `security init` with this user's name and password. Returns its path.
 */
async function writeProperties(cluster: CredentialCluster, { user, password, ca }: Credentials): Promise<string> {
  const text = await readFile(securityPath(cluster, 'admin/client.properties', ca), 'utf8')
  const path = securityPath(cluster, `${user}-${createHash('sha256').update(password).digest('hex')}.properties`, ca)
  await writeFile(path, text.replace(/username="[^"]*" password="[^"]*"/, `username="${user}" password="${password}"`))
  return path
}
