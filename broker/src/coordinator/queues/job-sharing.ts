/** Shares the jobs that are there among the workers that wait for them, so that slow ones spread evenly. */
import type { Delivery } from './queue-types.ts'
import type { Claim, WaitingWorkers } from './waiting-workers.ts'

export interface JobSupply {
  /** False if keys, bindings or a rate limit may hold back some of the available jobs. Then workers take turns job by job. */
  readonly isCountExact: boolean
  availableCount(partitions: Claim['partitions']): number
  /** Null when there is none for the claim. */
  next(claim: Claim): Delivery | null
}

/** @param given gets the jobs of each. */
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
      // There may be jobs of other partitions for those behind it.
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
