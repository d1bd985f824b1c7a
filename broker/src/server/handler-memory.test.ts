import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HandlerMemory } from './handler-memory.ts'

const MIB = 1024 * 1024

test('large requests wait for memory, and small ones never do', async () => {
  const memory = new HandlerMemory(8 * MIB)
  const held = [memory.tryAdmit(4 * MIB)!, memory.tryAdmit(4 * MIB)!]
  assert.equal(memory.tryAdmit(MIB), null)
  assert.notEqual(memory.tryAdmit(1000), null)
  const waiting = memory.admit(4 * MIB)
  held[0]!()
  await waiting
  assert.equal(memory.tryAdmit(MIB), null)
})

test('requests above half of the limit run one at a time, and do not hold up the others', async () => {
  const memory = new HandlerMemory(8 * MIB)
  const first = memory.tryAdmit(100 * MIB)!
  const [second, third] = [memory.admit(5 * MIB), memory.admit(5 * MIB)]
  assert.notEqual(memory.tryAdmit(4 * MIB), null)
  first()
  const release = await second
  assert.equal(await Promise.race([third, 'waits']), 'waits')
  release()
  await third
})
