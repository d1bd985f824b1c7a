import assert from 'node:assert/strict'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { CAPACITIES, DEFAULT_EFFECT } from './capacities.ts'

const SOURCE = fileURLToPath(new URL('..', import.meta.url))
const PAGE = fileURLToPath(new URL('../../../docs/sizing.md', import.meta.url))
const HEAD = '| Capacity | Limit | At the limit |\n|---|---|---|\n'

const sources = globSync('**/*.ts', { cwd: SOURCE })
  .filter((path) => !/\.test\.ts$|(^|\/)test(ing)?\//.test(path))
  .map((path) => ({ path, text: readFileSync(join(SOURCE, path), 'utf8') }))

test('docs/sizing.md lists every capacity; UPDATE=1 rewrites the table', () => {
  const rows = Object.values(CAPACITIES).map(
    ({ subject, limit, effect = DEFAULT_EFFECT }) => `| ${subject} | ${limit} | ${effect} |\n`,
  )
  const page = readFileSync(PAGE, 'utf8')
  const start = page.indexOf(HEAD) + HEAD.length
  const expected = page.slice(0, start) + page.slice(start).replace(/^(\|.*\n)*/, () => rows.join(''))
  if (process.env['UPDATE'] === '1') writeFileSync(PAGE, expected)
  else assert.equal(page, expected)
})

test('every capacity is reported somewhere', () => {
  const isReported = (name: string): boolean =>
    sources.some(({ text }) => RegExp(`Capacity\\(\\s*'${name}'`).test(text))
  assert.deepEqual(
    Object.keys(CAPACITIES).filter((name) => !isReported(name)),
    [],
  )
})

test('every error that means a full resource names its capacity', () => {
  const unreported =
    /(?<!atCapacity\(\s*'[a-z-]+',\s*)(new StratalogError|this\.#error)\(\s*'(OVERLOADED|GROUP_MAX_SIZE_REACHED)'/
  assert.deepEqual(
    sources.filter(({ text }) => unreported.test(text)).map(({ path }) => path),
    [],
  )
})
