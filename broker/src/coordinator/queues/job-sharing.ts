/** Distributes the available jobs among the waiting workers, so that slow jobs spread evenly. */
import type { Delivery } from './queue-types.ts'
import type { Claim, WaitingWorkers } from './waiting-workers.ts'

export interface JobSupply {
  /** False if keys, bindings or a rate limit may block some available jobs. Jobs are then assigned round-robin. */
  readonly isCountExact: boolean
  availableCount(partitions: Claim['partitions']): number
  /** Null if no job is available for the claim. */
  next(claim: Claim): Delivery | null
}

/** Assigns the available jobs to the waiting claims. @param given receives the deliveries of each claim. */
export function serve(line: WaitingWorkers, given: Map<Claim, Delivery[]>, supply: JobSupply): void {
  let place = 0
  for (let claim = line.at(place); claim !== null; claim = line.at(place)) {
    if (!line.mayWork(claim.worker)) {
      place++
      continue
    }
    const { partitions } = claim
    const available = supply.availableCount(partitions)
    if (available === 0 && partitions === null) break
    const share = supply.isCountExact ? Math.ceil(available / line.rivalCount(partitions)) : 1
    const deliveries = nextOnes(claim, Math.min(claim.count, share), supply)
    if (deliveries.length === 0) {
      // Later claims may still get jobs from other partitions.
      place++
      continue
    }
    claim.count -= deliveries.length
    line.remove(claim)
    if (claim.count > 0) line.add(claim)
    const former = given.get(claim)
    if (former === undefined) given.set(claim, deliveries)
    else for (const delivery of deliveries) former.push(delivery)
  }
}

function nextOnes(claim: Claim, count: number, supply: JobSupply): Delivery[] {
  const deliveries: Delivery[] = []
  while (deliveries.length < count) {
    const delivery = supply.next(claim)
    if (delivery === null) break
    deliveries.push(delivery)
  }
  return deliveries
}
