import assert from 'node:assert/strict'
import { test } from 'node:test'
import { confStateOf } from './conf-change.ts'
import { successionTicks } from './succession.ts'

test('voters campaign in distinct slots, far enough apart for an election', () => {
  const joint = { ...confStateOf([1, 2, 5]), votersOutgoing: [1, 2, 3, 4] }
  for (const [confState, heirs] of [[confStateOf([1, 2, 3]), [2, 3]] as const, [joint, [2, 3, 4, 5]] as const]) {
    for (let i = 0; i < 20; i++) {
      const waits = heirs.map((id) => successionTicks(`group-${i}`, confState, 1, id))
      assert.deepEqual(
        waits.sort((a, b) => a - b),
        heirs.map((_, rank) => 1 + 3 * rank),
      )
    }
  }
})

test('the groups of a lost node are spread evenly over the others, for any stride of partition numbers', () => {
  const confState = confStateOf([1, 2, 3])
  for (const step of [1, 2, 3, 4, 5, 8, 16, 100]) {
    const keys = Array.from({ length: 1000 }, (_, i) => `1b4f0e98-51a3-4ec2-9a3b-1d7f3c4e5a6b/${i * step}`)
    const toSecond = keys.filter((key) => successionTicks(key, confState, 1, 2) === 1).length
    assert.ok(toSecond > 400 && toSecond < 600, `${toSecond} of 1000 with every ${step}th partition`)
  }
})
