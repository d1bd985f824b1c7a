import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chooseFaults, DEFAULT_FAULTS, type PlannedFault, planFaults } from './faults.ts'

function take(plan: Iterator<PlannedFault>, count: number): PlannedFault[] {
  return Array.from({ length: count }, () => plan.next().value as PlannedFault)
}

test('the same seed gives the same plan, and a different seed a different one', () => {
  const names = chooseFaults(null, 3)
  const plan = take(planFaults(7, names, false), 60)
  assert.deepEqual(take(planFaults(7, names, false), 60), plan)
  assert.notDeepEqual(take(planFaults(8, names, false), 60), plan)
})

test('every kind occurs once per round, for a duration within its limits', () => {
  const names = chooseFaults(null, 5)
  const plan = planFaults(1, names, false)
  for (let round = 0; round < 3; round++) {
    const faults = take(plan, names.length)
    assert.deepEqual(faults.map(({ name }) => name).sort(), [...names].sort())
    for (const { name, holdMs } of faults) {
      assert.ok(holdMs >= DEFAULT_FAULTS[name]!.holdMsMin && holdMs <= DEFAULT_FAULTS[name]!.holdMsMax)
    }
  }
})

test('a fixed order is kept', () => {
  const names = ['kill', 'stop', 'cut']
  assert.deepEqual(
    take(planFaults(3, names, true), 4).map(({ name }) => name),
    ['kill', 'stop', 'cut', 'kill'],
  )
})

test('faults that the cluster size cannot tolerate are omitted, and unknown ones are rejected', () => {
  const alone = chooseFaults(null, 1)
  assert.ok(alone.includes('kill') && !alone.includes('cut') && !alone.includes('wipe'))
  assert.throws(() => chooseFaults(['flood'], 3), /unknown fault flood/)
  assert.throws(() => chooseFaults(['cut'], 1), /none of the faults applies to a cluster of 1 brokers/)
})
