/**
 * Opens a replay source from its serializable description, its *spec*. This lets a worker thread
 * or another host read from the same source.
 */
import { type ClientOptions, createClient } from '@stratalog/client'
import { bucketSource } from './bucket/bucket-source.ts'
import { clusterSource } from './cluster/cluster-source.ts'
import { directorySource } from './directory/directory-source.ts'
import type { ReplaySource, ReplaySourceSpec } from './source.ts'

/**
 * Opens the source, which the caller must dispose of. Nothing is connected or read until the source is used.
 *
 * @param access the secrets for a secured cluster, which a spec does not contain, or the transport of an in-process
 * broker.
 */
export function openReplaySource(
  spec: ReplaySourceSpec,
  access: Pick<ClientOptions, 'transport' | 'tls' | 'auth'> = {},
): ReplaySource {
  if (spec.kind === 'folder') return directorySource(spec.dir, { unsafeToLogEnd: spec.unsafeToLogEnd })
  if (spec.kind === 'bucket') {
    const { kind: _, url, ...options } = spec
    return bucketSource(url, options)
  }
  const { kind: _, readFrom, rack, isolation, retryTimeoutMs, stallTimeoutMs, bootstrap, ...options } = spec
  const address = access.transport === undefined ? { bootstrap } : {}
  const client = createClient({ ...options, ...address, ...access })
  const source = clusterSource(client, { readFrom, rack, isolation, retryTimeoutMs, stallTimeoutMs })
  return { ...source, [Symbol.asyncDispose]: () => client.close() }
}
