/** The parts of the broker that the schema services use. */

import type { InvariantError } from '@stratalog/proto'
import type { SchemaRegistryOptions } from '@stratalog/registry/client'
import type { FeedLimits } from '@stratalog/registry/state'
import type { BrokerContext } from '../../cluster/broker-context.ts'
import type { PartitionLeaders } from '../../cluster/cluster-types.ts'
import type { ControllerClient } from '../../controller/controller-client.ts'
import type { PeerRequests } from '../../peer/peer-requests.ts'
import type { Live } from '../../runtime/live.ts'
import type { AccessControl } from '../../security/access-control.ts'
import type { AuditLog } from '../../security/audit-log.ts'

export interface SchemaOptions extends Omit<BrokerContext, 'requests'> {
  readonly requests: Pick<PeerRequests, 'send' | 'serve'>
  readonly controller: () => Pick<ControllerClient, 'ensureSchemasTopic' | 'catchUp' | 'leaderEpoch'>
  readonly cluster: PartitionLeaders
  readonly access: AccessControl
  readonly audit: Pick<AuditLog, 'change'>
  readonly schemaRegistryBytesMax: Live<number>
  /** The registry for decoding and encoding records; null = the built-in one. It contains secrets. */
  readonly externalRegistry: SchemaRegistryOptions | null
  /** The ids that this process skips before it issues its first. Default 0. */
  readonly skippedSchemaIdCount?: number
  /** Lower limits, for simulations. */
  readonly feedLimits?: FeedLimits | undefined
  /** Throws LEADER_NOT_AVAILABLE until the partitions are open. */
  readonly assertStarted: () => void
  readonly onInvariantBroken: (error: InvariantError) => void
}

const SKIPPED_IDS = { min: 1000, max: 100_000 }

/**
 * A broker that restarts cannot tell whether it was restored from a snapshot, after which its registry would issue the
 * lost ids again. The gap is random, because the lost cluster may have restarted from the same state.
 * @param runCount how often the broker has started, including this time.
 */
export function skippedIdCountAtStart(runCount: number, random: () => number): number {
  return runCount > 1 ? SKIPPED_IDS.min + Math.floor(random() * (SKIPPED_IDS.max - SKIPPED_IDS.min)) : 0
}
