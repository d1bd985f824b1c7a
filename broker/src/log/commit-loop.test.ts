import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CommitLoop, type RoundLog } from './commit-loop.ts'

function newLoop() {
  const events: string[] = []
  const tasks: (() => void)[] = []
  const loop = new CommitLoop({ defer: (task) => tasks.push(task), flushMessages: () => events.push('send') })
  const logOf = (name: string, writtenBytes = 0): RoundLog => ({
    advance: () => {
      events.push(`write ${name}`)
      loop.markFrameDue({ write: () => events.push('frame') })
      return writtenBytes
    },
    acknowledge: () => events.push(`acknowledge ${name}`),
  })
  /** Runs one turn of the event loop, and returns its events. */
  const turn = (): string[] => {
    for (const task of tasks.splice(0)) task()
    return events.splice(0)
  }
  return { loop, logOf, turn }
}

test('a round acknowledges, sends the messages of all groups, and then writes all logs with one frame', () => {
  const { loop, logOf, turn } = newLoop()
  const [a, b] = [logOf('a'), logOf('b')]
  for (const log of [a, b]) loop.markReady({ drain: () => loop.markDirty(log) })
  loop.markFlushed(a)
  assert.deepEqual(turn(), ['acknowledge a', 'send', 'write a', 'write b', 'frame'])
  assert.deepEqual(turn(), [])
})

test('a round that has written a MiB leaves the other logs to the next turn', () => {
  const { loop, logOf, turn } = newLoop()
  for (const name of ['a', 'b', 'c']) loop.markDirty(logOf(name, 512 * 1024))
  assert.deepEqual(turn(), ['send', 'write a', 'write b', 'frame'])
  assert.deepEqual(turn(), ['send', 'write c', 'frame'])
})
