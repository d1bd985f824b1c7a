/** Opens a source from its description, in a worker thread or on another host. */
import { type ClientOptions, createClient } from '@stratalog/client'
import { owningClusterSource } from './cluster/cluster-source.ts'
import { folderSource } from './folder/folder-source.ts'
import type { ReplaySource, ReplaySourceSpec } from './source.ts'

/**
 * The caller disposes of the source. Nothing is connected or read before it is used.
 *
 * @param access the secrets for a secured cluster, which a spec does not contain, or the transport of an in-process
 * broker.
 */
export function openReplaySource(
  spec: ReplaySourceSpec,
  access: Pick<ClientOptions, 'transport' | 'tls' | 'auth'> = {},
): ReplaySource {
  if (spec.kind === 'folder') return folderSource(spec.dir, { unsafeToLogEnd: spec.unsafeToLogEnd })
  const { kind: _, readFrom, isolation, retryTimeoutMs, stallTimeoutMs, bootstrap, ...options } = spec
  const address = access.transport === undefined ? { bootstrap } : {}
  return owningClusterSource(createClient({ ...options, ...address, ...access }), {
    readFrom,
    isolation,
    retryTimeoutMs,
    stallTimeoutMs,
  })
}
