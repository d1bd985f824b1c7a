import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from './polling.ts'

test('eventually returns the first result, or rethrows the last error after its timeout', async () => {
  let count = 0
  const thirdTry = async (): Promise<number> => (++count < 3 ? assert.fail('too early') : count)
  assert.equal(await eventually(thirdTry), 3)
  const failing = async (): Promise<never> => assert.fail(`attempt ${++count}`)
  await assert.rejects(eventually(failing, 10), ({ message }: Error) => message === `attempt ${count}`)
})
