/** Checks the size budget of the built console, and that it makes no requests to other hosts. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { after, test } from 'node:test'

/** Budget for the files that index.html references, and for the code that the other scripts share. */
const INITIAL = { bytesMax: 150_000, zippedBytesMax: 50_000 }
/** Budget for the lazily loaded pages. */
const LAZY = { bytesMax: 25_000, zippedBytesMax: 9000 }
/** Budget for the pages and dialogs of the schema registry, which are a script of their own. */
const SCHEMAS = { bytesMax: 15_000, zippedBytesMax: 6000 }
/** Likewise for the pages of queues. */
const QUEUES = { bytesMax: 25_000, zippedBytesMax: 9000 }
/** Likewise for the pages of tables. */
const TABLES = { bytesMax: 10_000, zippedBytesMax: 4000 }
/** Likewise for the Keys, Tiers and Settings tabs of a topic. */
const TABS = { bytesMax: 10_000, zippedBytesMax: 4000 }
/** Likewise for the Records tab. */
const RECORDS = { bytesMax: 23_000, zippedBytesMax: 9200 }
/** Likewise for the section on sites. */
const SITES = { bytesMax: 5000, zippedBytesMax: 2000 }
/** XML namespace URIs, which browsers never fetch. */
const NAMESPACES = /http:\/\/www\.w3\.org\/[\w/]+/g

const out = mkdtempSync(join(tmpdir(), 'stratalog-console-'))
after(() => rmSync(out, { recursive: true }))
execFileSync(process.execPath, [join(import.meta.dirname, '..', 'build.mjs'), out])
const assets = readdirSync(join(out, 'assets')).map((name) => join(out, 'assets', name))

function bytesOf(paths: readonly string[]): number {
  return paths.reduce((sum, path) => sum + statSync(path).size, 0)
}

function assertBudget(paths: readonly string[], { bytesMax, zippedBytesMax }: typeof INITIAL): void {
  const plain = bytesOf(paths)
  const zipped = bytesOf(paths.map((path) => `${path}.gz`))
  assert.ok(plain > 0 && plain <= bytesMax, `${plain} bytes, at most ${bytesMax}`)
  assert.ok(zipped > 0 && zipped <= zippedBytesMax, `${zipped} bytes compressed, at most ${zippedBytesMax}`)
}

test('scripts and styles stay within their size budgets', () => {
  const page = readFileSync(join(out, 'index.html'), 'utf8')
  const files = assets.filter((path) => !path.endsWith('.gz'))
  const initial = files.filter((path) => page.includes(basename(path)) || basename(path).startsWith('chunk-'))
  const lazy = files.filter((path) => !initial.includes(path))
  assertBudget(initial, INITIAL)
  const schemas = lazy.filter((path) => basename(path).startsWith('lazy-schemas'))
  assertBudget(schemas, SCHEMAS)
  const queues = lazy.filter((path) => basename(path).startsWith('lazy-queues'))
  assertBudget(queues, QUEUES)
  const tables = lazy.filter((path) => basename(path).startsWith('lazy-tables'))
  assertBudget(tables, TABLES)
  const tabs = lazy.filter((path) => basename(path).startsWith('lazy-tabs'))
  assertBudget(tabs, TABS)
  const records = lazy.filter((path) => basename(path).startsWith('lazy-records'))
  assertBudget(records, RECORDS)
  const sites = lazy.filter((path) => basename(path).startsWith('lazy-sites'))
  assertBudget(sites, SITES)
  assertBudget(
    lazy.filter((path) => ![...schemas, ...queues, ...tables, ...tabs, ...records, ...sites].includes(path)),
    LAZY,
  )
})

test('the bundle references no other host and builds no markup from strings', () => {
  for (const path of [join(out, 'index.html'), ...assets.filter((path) => !path.endsWith('.gz'))]) {
    const text = readFileSync(path, 'utf8').replace(NAMESPACES, '')
    assert.doesNotMatch(text, /https?:\/\/\w/, path)
    assert.doesNotMatch(text, /\beval\(|new Function\(|insertAdjacentHTML|document\.write/, path)
  }
})
