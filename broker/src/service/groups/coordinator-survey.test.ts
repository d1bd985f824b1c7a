/** A survey of all coordinators lists each group once, or names the partition that it could not cover. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { partitionOfGroup } from '../../coordinator/group-host/group-coordinator.ts'
import { CoordinatorSurvey, type CoordinatorSurveyOptions, type CoordinatorTerm } from './coordinator-survey.ts'

/** One group for each of the two partitions. */
const GROUPS = [0, 1].map((partition) => [...'abcdefgh'].find((id) => partitionOfGroup(id, 2) === partition)!)

interface Broker {
  /** Called for each request, with the number of earlier ones. */
  readonly terms: (call: number) => readonly CoordinatorTerm[] | StratalogError
  readonly partitions: readonly number[]
}

const FIRST: Broker = { terms: () => [[0, 1]], partitions: [0] }

/** Brokers 1 and 2 are presumed to coordinate partitions 0 and 1. */
async function survey(first: Broker, second: Broker, leaders: readonly (number | null)[] = [1, 2]): Promise<unknown> {
  const brokers = [first, second].map((broker) => ({ ...broker, callCount: 0 }))
  const send = async (brokerId: number): Promise<readonly CoordinatorTerm[]> => {
    const broker = brokers[brokerId - 1]!
    const terms = broker.terms(broker.callCount++)
    if (terms instanceof StratalogError) throw terms
    return terms
  }
  const options = {
    leaders: () => leaders,
    requests: { serve: () => undefined, send },
    clock: { schedule: (_: number, task: () => void) => task() },
  }
  const { groups, errors } = await new CoordinatorSurvey(options as unknown as CoordinatorSurveyOptions).groups(
    async (brokerId) => brokers[brokerId - 1]!.partitions.map((each) => ({ groupId: GROUPS[each]!, brokerId })),
  )
  return {
    coordinators: GROUPS.map((id) => groups.filter(({ groupId }) => groupId === id).map(({ brokerId }) => brokerId)),
    errors: errors.map(({ code, partition }) => `${code} ${partition ?? '-'}`),
  }
}

test('a partition that no coordinator responds for is reported as an error', async () => {
  const loading = { coordinators: [[1], []], errors: ['COORDINATOR_LOAD_IN_PROGRESS 1'] }
  assert.deepEqual(await survey(FIRST, { terms: () => [], partitions: [] }), loading)
  assert.deepEqual(await survey(FIRST, { terms: (call) => [[1, call]], partitions: [] }), loading)
  assert.deepEqual(await survey(FIRST, { terms: () => new StratalogError('BROKER_NOT_AVAILABLE'), partitions: [] }), {
    coordinators: [[1], []],
    errors: ['COORDINATOR_NOT_AVAILABLE -'],
  })
  assert.deepEqual(await survey(FIRST, FIRST, [1, null]), {
    coordinators: [[1], []],
    errors: ['COORDINATOR_NOT_AVAILABLE 1'],
  })
})

test('the survey is complete if a coordinator finishes loading', async () => {
  const complete = { coordinators: [[1], [2]], errors: [] }
  assert.deepEqual(await survey(FIRST, { terms: (call) => (call < 3 ? [] : [[1, 1]]), partitions: [1] }), complete)
})

test('the groups of a deposed coordinator are taken from its successor', async () => {
  const successor: Broker = { terms: () => [0, 1].map((partition) => [partition, 2]), partitions: [0, 1] }
  const deposed: Broker = { terms: () => [[1, 1]], partitions: [1] }
  assert.deepEqual(await survey(successor, deposed), { coordinators: [[1], [1]], errors: [] })
})
