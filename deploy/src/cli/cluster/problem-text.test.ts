import assert from 'node:assert/strict'
import { test } from 'node:test'
import { problemText } from './problem-text.ts'

test('the first problems are listed, and the rest are counted with those that the broker omitted', () => {
  const problems = Array.from({ length: 100 }, (_, i) => `p${i + 1}`)
  assert.equal(problemText(problems, 0), 'p1; p2; p3; p4; p5; and 95 more')
  assert.equal(problemText(problems, 200), 'p1; p2; p3; p4; p5; and 295 more')
  assert.equal(problemText(problems.slice(0, 5), 0), 'p1; p2; p3; p4; p5')
})
