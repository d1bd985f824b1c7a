/**
 * Collects data about all groups from their coordinators.
 *
 * Invariant: each partition of the offsets topic is either covered by exactly one response or named by an error.
 *
 * Querying each partition's presumed leader does not ensure that, because a broker that has just lost a partition, or
 * is still loading it, omits that partition's groups. So each broker is asked for its terms (the partitions that it
 * coordinates, with their leader epochs) before and after the query. Its response covers only the partitions whose term
 * is the same both times.
 */
import * as v from '@badrap/valita'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { partitionOfGroup } from '../../coordinator/group-host/group-coordinator.ts'
import { OFFSETS_TOPIC } from '../../metadata/offsets-topic.ts'
import { EMPTY_BODY, jsonBody, type PeerRequests, type PeerRequestType } from '../../peer/peer-requests.ts'
import { type Clock, sleepOn } from '../../runtime/clock.ts'

/** A partition of the offsets topic, and the leader epoch in which a broker coordinates it. */
export type CoordinatorTerm = readonly [partition: number, epoch: number]

export interface CoordinatorSurveyOptions {
  /** The presumed coordinator of each partition of the offsets topic; null where there is none. */
  readonly leaders: () => readonly (number | null)[]
  /** This broker's coordinator terms. */
  readonly terms: () => readonly CoordinatorTerm[]
  readonly requests: Pick<PeerRequests, 'send' | 'serve'>
  readonly clock: Pick<Clock, 'schedule'>
}

export interface Survey<Group> {
  /** Sorted by group id. */
  readonly groups: readonly Group[]
  /** Errors that may have left groups out. */
  readonly errors: readonly StratalogError[]
  /** The broker whose response covers this group id, whether or not the group exists; null if no response does. */
  coordinatorOf(groupId: string): number | null
}

interface Response<Group> {
  readonly brokerId: number
  readonly terms: readonly CoordinatorTerm[]
  readonly groups: readonly Group[]
  readonly error: StratalogError | null
}

const COORDINATOR_TERMS: PeerRequestType<null, readonly CoordinatorTerm[]> = {
  kind: 'coordinator-terms',
  timeoutMs: 3000,
  request: EMPTY_BODY,
  response: jsonBody(v.array(v.tuple([v.number(), v.number()]))),
}

/** Maximum attempts while a coordinator is loading. A newly elected one usually finishes before the last attempt. */
const ATTEMPTS_MAX = 5
const RETRY_DELAY_MS = 100

export class CoordinatorSurvey {
  readonly #options: CoordinatorSurveyOptions

  constructor(options: CoordinatorSurveyOptions) {
    this.#options = options
    options.requests.serve(COORDINATOR_TERMS, options.terms)
  }

  /**
   * Queries all coordinators and merges their responses.
   * @param query queries one broker for the groups that it coordinates. If it throws a StratalogError, the failure is
   * reported in the result's `errors`.
   */
  async groups<Group extends { readonly groupId: string }>(
    query: (brokerId: number) => Promise<readonly Group[]>,
  ): Promise<Survey<Group>> {
    for (let attempt = 1; ; attempt++) {
      const leaders = this.#options.leaders()
      const brokerIds = [...new Set(leaders)].filter((id) => id !== null)
      const responses = await Promise.all(brokerIds.map((id) => this.#queryBroker(id, query)))
      const survey = mergeResponses(leaders, responses)
      const isLoading = ({ code }: StratalogError): boolean => code === 'COORDINATOR_LOAD_IN_PROGRESS'
      if (attempt === ATTEMPTS_MAX || survey.errors.length === 0 || !survey.errors.every(isLoading)) return survey
      await sleepOn(this.#options.clock, RETRY_DELAY_MS)
    }
  }

  async #queryBroker<Group>(
    brokerId: number,
    query: (brokerId: number) => Promise<readonly Group[]>,
  ): Promise<Response<Group>> {
    const { requests } = this.#options
    try {
      const termsBefore = await requests.send(brokerId, COORDINATOR_TERMS, null)
      const groups = await query(brokerId)
      const termsAfter = new Map(await requests.send(brokerId, COORDINATOR_TERMS, null))
      return {
        brokerId,
        terms: termsBefore.filter(([partition, epoch]) => termsAfter.get(partition) === epoch),
        groups,
        error: null,
      }
    } catch (cause) {
      if (!isStratalogError(cause)) throw cause
      const text = `broker ${brokerId} did not report which groups it coordinates: ${cause.message}`
      return { brokerId, terms: [], groups: [], error: new StratalogError('COORDINATOR_NOT_AVAILABLE', text) }
    }
  }
}

function mergeResponses<Group extends { readonly groupId: string }>(
  leaders: readonly (number | null)[],
  responses: readonly Response<Group>[],
): Survey<Group> {
  // Two brokers may claim a partition if a deposed coordinator has not noticed yet. The higher epoch wins.
  const owners = new Map<number, { readonly brokerId: number; readonly epoch: number }>()
  for (const { brokerId, terms } of responses) {
    for (const [partition, epoch] of terms) {
      if (epoch > (owners.get(partition)?.epoch ?? -1)) owners.set(partition, { brokerId, epoch })
    }
  }
  const coordinatorOf = (groupId: string): number | null =>
    leaders.length === 0 ? null : (owners.get(partitionOfGroup(groupId, leaders.length))?.brokerId ?? null)
  const errors = new Set<StratalogError>()
  for (const [partition, leaderId] of leaders.entries()) {
    if (owners.has(partition)) continue
    errors.add(
      responses.find(({ brokerId }) => brokerId === leaderId)?.error ?? uncoveredPartitionError(partition, leaderId),
    )
  }
  const groups = responses.flatMap(({ brokerId, groups }) =>
    groups.filter(({ groupId }) => coordinatorOf(groupId) === brokerId),
  )
  return { groups: groups.sort((a, b) => (a.groupId < b.groupId ? -1 : 1)), errors: [...errors], coordinatorOf }
}

function uncoveredPartitionError(partition: number, leaderId: number | null): StratalogError {
  const location = { topic: OFFSETS_TOPIC, partition }
  if (leaderId === null) {
    return new StratalogError(
      'COORDINATOR_NOT_AVAILABLE',
      `${OFFSETS_TOPIC}-${partition} has no leader at the moment`,
      location,
    )
  }
  const text = `the coordinator of the groups in ${OFFSETS_TOPIC}-${partition} is changing, or is still loading them`
  return new StratalogError('COORDINATOR_LOAD_IN_PROGRESS', text, location)
}
