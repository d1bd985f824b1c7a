/** Dependencies shared by a broker's components. Each class declares what it needs with a `Pick` of this type. */
import type { MetadataImage } from '../metadata/metadata-image.ts'
import type { PeerRequests } from '../peer/peer-requests.ts'
import type { ReplicaRegistry } from '../replicas/replica-registry.ts'
import type { Clock } from '../runtime/clock.ts'
import type { EventLog } from '../runtime/event-log.ts'

export interface BrokerContext {
  readonly brokerId: number
  readonly clock: Clock
  readonly logger: EventLog
  /** The metadata that this broker has applied so far. */
  readonly image: () => MetadataImage
  readonly registry: ReplicaRegistry
  readonly requests: PeerRequests
}
