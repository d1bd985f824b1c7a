import assert from 'node:assert/strict'
import { test } from 'node:test'
import { InputLineMap } from './input-line-map.ts'

test('a record count maps to the line of the last record, across gaps and inputs', () => {
  const ledger = new InputLineMap()
  const lines: [number, number][] = [
    [0, 1],
    [0, 2],
    [0, 5],
    [0, 6],
    [1, 1],
    [1, 3],
  ]
  for (const [inputIndex, lineNumber] of lines) ledger.add(inputIndex, lineNumber)
  const places = (from: number): unknown[] =>
    lines.slice(from).map((_, index) => {
      const place = ledger.positionOf(from + index + 1)
      return [place?.inputIndex, place?.lineNumber]
    })
  assert.equal(ledger.positionOf(0), null)
  assert.deepEqual(places(0), lines)
  assert.equal(ledger.recordCount, 6)
  ledger.releaseBefore(4)
  assert.equal(ledger.size, 3)
  assert.deepEqual(places(3), lines.slice(3))
})
