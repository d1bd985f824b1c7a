import { deepEqual, throws } from 'node:assert/strict'
import { test } from 'node:test'
import { KNOWN_SCENARIOS } from '../scenarios/known-scenarios.ts'
import { parseContender } from '../systems/contender.ts'
import { readWorkloads, selectWorkloads } from './workload.ts'

test('every workload names a scenario and contenders that exist', async () => {
  for (const { name, scenario, contenders } of await readWorkloads()) {
    deepEqual([name, Object.hasOwn(KNOWN_SCENARIOS, scenario)], [name, true])
    contenders.map(parseContender)
  }
})

test('workloads are selected by name and by set', async () => {
  const workloads = await readWorkloads()
  const chosen = selectWorkloads(workloads, ['smoke', 'latency']).map(({ name }) => name)
  deepEqual(chosen, ['latency', 'smoke-test'])
  const all = selectWorkloads(workloads, ['all'])
  deepEqual([all.includes(workloads.find(({ name }) => name === 'soak')!), all.length > 10], [false, true])
  throws(() => selectWorkloads(workloads, ['w99']), /workload w99: must be smoke, core, all/)
})
