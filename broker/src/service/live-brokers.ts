/** Queries the brokers that are up. */

import type { ClusterView } from '../cluster/cluster-view.ts'
import { nullOnError } from '../cluster/leader-requests.ts'
import type { PeerRequests, PeerRequestType } from '../peer/peer-requests.ts'

export function liveBrokerIds(cluster: Pick<ClusterView, 'liveness'>): number[] {
  return [...cluster.liveness()].flatMap(([brokerId, { isUp }]) => (isUp ? [brokerId] : []))
}

/** Sends a request to each live broker. The response is null for a broker that fails or does not respond. */
export async function queryLiveBrokers<Request, Response>(
  { cluster, requests }: { readonly cluster: Pick<ClusterView, 'liveness'>; readonly requests: PeerRequests },
  type: PeerRequestType<Request, Response>,
  request: Request,
): Promise<ReadonlyMap<number, Response | null>> {
  const query = async (id: number) => [id, await nullOnError(requests.send(id, type, request))] as const
  return new Map(await Promise.all(liveBrokerIds(cluster).map(query)))
}
