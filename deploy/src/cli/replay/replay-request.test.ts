import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseWhere } from '@stratalog/consumer'
import { whereFilterOf, whereWarnings } from './replay-request.ts'

test('and, or, == and single quotes mean what they mean in SQL and JavaScript', () => {
  assert.deepEqual(whereFilterOf(["a==1 AND b = 'x y'", "c='5'"]), {
    where: ['a=1', 'b="x y"', 'c="5"'].map(parseWhere),
  })
  assert.deepEqual(whereFilterOf(['a=1 or a=2 and b>3', 'c=4']), {
    where: [parseWhere('c=4')],
    whereAny: [[parseWhere('a=1')], [parseWhere('a=2'), parseWhere('b>3')]],
  })
})

test('a text with two readings keeps that of parseWhere, with a warning', () => {
  for (const [text, warningCount] of [
    ['title=War and Peace', 1],
    ['a=1 b=2', 1],
    ['a=x and', 1],
    ['a=DF*', 1],
    ['a=x||a=y', 1],
    ['a~x or b=2', 1],
    ['title="War and Peace"', 0],
    ['city=New York', 0],
    ["name=O'Hare", 0],
    ['a="\\n"', 0],
  ] as const) {
    assert.deepEqual(whereFilterOf([text]), { where: [parseWhere(text)] })
    assert.equal(whereWarnings([text]).length, warningCount, text)
  }
})
