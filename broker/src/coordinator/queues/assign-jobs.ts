/** Distributes the available jobs among the waiting workers, so that slow jobs spread evenly. */
import type { Delivery } from './queue-types.ts'
import type { Claim, WaitingWorkers } from './waiting-workers.ts'

export interface JobSupply {
  /**
   * Whether every job that `availableCount` counts can be delivered. It is false if per-key ordering, bindings (job
   * filters) or a rate limit may block some of them. Jobs are then assigned round-robin.
   */
  readonly isCountExact: boolean
  availableCount(partitions: Claim['partitions']): number
  /** Takes the next job for the claim; null if none is available. */
  next(claim: Claim): Delivery | null
}

/**
 * Assigns the available jobs to the waiting claims, which are the workers' pending requests for jobs.
 * @param assigned an output map, to which each claim's deliveries are added.
 */
export function assignJobs(waitingWorkers: WaitingWorkers, assigned: Map<Claim, Delivery[]>, supply: JobSupply): void {
  let index = 0
  for (let claim = waitingWorkers.at(index); claim !== null; claim = waitingWorkers.at(index)) {
    if (!waitingWorkers.mayReceiveJobs(claim.worker)) {
      index++
      continue
    }
    const { partitions } = claim
    const available = supply.availableCount(partitions)
    if (available === 0 && partitions === null) break
    const share = supply.isCountExact ? Math.ceil(available / waitingWorkers.competingCount(partitions)) : 1
    const deliveries = nextDeliveries(claim, Math.min(claim.count, share), supply)
    if (deliveries.length === 0) {
      // Later claims may still get jobs from other partitions.
      index++
      continue
    }
    claim.count -= deliveries.length
    waitingWorkers.remove(claim)
    if (claim.count > 0) waitingWorkers.add(claim)
    const earlierDeliveries = assigned.get(claim)
    if (earlierDeliveries === undefined) assigned.set(claim, deliveries)
    else for (const delivery of deliveries) earlierDeliveries.push(delivery)
  }
}

function nextDeliveries(claim: Claim, count: number, supply: JobSupply): Delivery[] {
  const deliveries: Delivery[] = []
  while (deliveries.length < count) {
    const delivery = supply.next(claim)
    if (delivery === null) break
    deliveries.push(delivery)
  }
  return deliveries
}
