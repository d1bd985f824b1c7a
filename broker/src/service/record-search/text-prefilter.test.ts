/** Tests that the scan of a batch's bytes rules out no record that a search matches. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Term } from '@stratalog/proto/filter-text'
import { decodeBatchSync, RecordBatchBuilder, type RecordInput } from '@stratalog/proto/records'
import * as fc from '@stratalog/test-support/fast-check'
import { recordPredicate } from './record-predicate.ts'
import { TextPrefilter } from './text-prefilter.ts'

/** Returns the offsets that match, and those that the prefilter lets through. */
function scan(text: string, inputs: readonly RecordInput[]): { matches: number[]; candidates: number[] } {
  const terms: Term[] = [{ kind: 'text', text }]
  const [isMatch, prefilter] = [recordPredicate(terms), TextPrefilter.of(terms)]
  const builder = new RecordBatchBuilder()
  for (const input of inputs) builder.append(input)
  const records = decodeBatchSync(builder.buildSync())
  const result = { matches: [] as number[], candidates: [] as number[] }
  for (const record of records) {
    if (isMatch(record)) result.matches.push(record.offset)
    if (prefilter?.mayMatch(records) ?? true) result.candidates.push(record.offset)
  }
  return result
}

test('every spelling of a text is a candidate', async () => {
  const letters = [...'aAkKiIİıßẞσςΣéÉ\u212a\u0307"\\/.𐐀𐐨\ufffd']
  const escapes = ['\\u0041', '\\u006B', '\\u00c9', '\\u0130', '\\u03A3', '\\ud801\\udc00', '\\"', '\\/']
  const textOf = (pieces: string[], maxLength: number): fc.Arbitrary<string> =>
    fc.array(fc.constantFrom(...pieces), { minLength: 1, maxLength }).map((each) => each.join(''))
  const content = textOf([...letters, ...escapes], 12)
  const record = fc.record({
    key: content,
    value: content,
    headers: fc.array(fc.record({ key: content, value: content }), { maxLength: 1 }),
  })
  await fc.assert(
    fc.property(textOf(letters, 2), fc.array(record, { minLength: 20, maxLength: 40 }), (text, inputs) => {
      const { matches, candidates } = scan(text, inputs)
      assert.deepEqual(
        matches.filter((offset) => !candidates.includes(offset)),
        [],
      )
    }),
    { numRuns: 500 },
  )
})

test('a text is found at every position of a large batch, and other records are ruled out', () => {
  for (let length = 98_280; length < 98_320; length++) {
    const values = ['first', `${'x'.repeat(length)}NeedLe`, 'y'.repeat(200_000), 'needl', 'a needle', 'last']
    assert.deepEqual(
      scan(
        'needle',
        values.map((value) => ({ value })),
      ),
      { matches: [1, 4], candidates: [0, 1, 4] },
    )
  }
})
