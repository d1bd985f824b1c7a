/** Checks the rules of layers.json and CONTRIBUTING.md. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import {
  filesWithoutHeader,
  forbiddenContent,
  impureCores,
  longFiles,
  longFunctions,
  missingCores,
  unsafeSecretComparisons,
  unseededRandomness,
} from './content-rules.ts'
import {
  allowlistViolations,
  importCycles,
  layerViolations,
  packageViolations,
  protobufViolations,
  readImports,
} from './import-rules.ts'
import { readLayers, readPackages } from './layers.ts'
import { brokenLinks, nonstandardTerms } from './prose-rules.ts'
import { isTestFile, ROOT, readTree } from './source-tree.ts'
import { importSpecifiers, readSyntax } from './syntax.ts'

const layers = readLayers()
const packages = readPackages(layers)
const sources = readTree(['.ts', '.tsx', '.mjs']).filter(({ path }) => !path.endsWith('.d.ts'))
const imports = readImports(sources)

function none(problems: readonly string[]): void {
  assert.equal(problems.join('\n'), '')
}

test('packages import only those below them, through their public entries', () => {
  none(packageViolations(imports, layers, packages))
})

test('directories of the broker import only those below them', () => {
  none(layerViolations(imports, layers.columns))
  none(allowlistViolations(imports, layers.reaches))
})

test('only codecs of the broker use protobuf messages', () => {
  none(protobufViolations(sources, layers.protobuf))
})

test('there are no import cycles, including type imports', () => {
  none(importCycles(imports))
})

test('import cycles are found through type imports, re-exports and dynamic imports, with no false hits', () => {
  const sources = {
    'a/main.ts': "import type { Part } from './part.ts'\nimport { last } from '../last.ts'\n",
    'a/part.ts': "export { more } from './more.ts'\n",
    'a/more.ts': "const main = () => import('./main.ts')\n",
    'last.ts': "import { readFile } from 'node:fs'\n",
  }
  const read = readImports(Object.entries(sources).map(([path, text]) => ({ path, text })))
  assert.deepEqual(importCycles(read), [
    'a/main.ts -> a/part.ts -> a/more.ts -> a/main.ts',
    'a/part.ts -> a/more.ts -> a/main.ts -> a/part.ts',
    'a/more.ts -> a/main.ts -> a/part.ts -> a/more.ts',
  ])
})

test('no file exceeds the length limit', () => {
  none(longFiles(sources, layers.sizes))
})

test('no function exceeds the length limit, and the list of exceptions only shrinks', () => {
  none(longFunctions(sources, layers.sizes))
})

test('cores use no clock, randomness, timer, process or I/O', () => {
  none(missingCores(layers.cores))
  none(impureCores(sources, layers.cores))
})

test('secrets are compared in constant time', () => {
  const reachedByClients = /^(broker\/src\/(security|server|service)|proto\/client\/src)\//
  none(unsafeSecretComparisons(sources.filter(({ path }) => reachedByClients.test(path))))
  const lines = [
    'if (password === given)',
    "password === ''",
    'given !== user.storedKey',
    'proof.length !== 3',
    'a.equals(b.proof)',
  ]
  assert.deepEqual(
    unsafeSecretComparisons([{ path: 'x.ts', text: lines.join('\n') }]).map((problem) => problem.split(' ')[0]),
    ['x.ts:1', 'x.ts:3', 'x.ts:5'],
  )
})

test('tests draw random values only from TEST_SEED', () => {
  none(unseededRandomness(sources.filter(({ path }) => !path.endsWith('tidy/tidy.test.ts'))))
  const lines = [
    "import fc from 'fast-check'",
    '// Math.random',
    'f(Math.random)',
    "import { randomInt } from 'node:crypto'",
  ]
  assert.deepEqual(
    unseededRandomness([{ path: 'x.test.ts', text: lines.join('\n') }]).map((problem) => problem.split(' ')[0]),
    ['x.test.ts:1', 'x.test.ts:3', 'x.test.ts:4'],
  )
})

test('every source file starts with a header comment', () => {
  none(filesWithoutHeader(sources))
})

test('the repository has no machine-specific paths, registry hosts or to-do markers', () => {
  const endings = ['.ts', '.tsx', '.css', '.html', '.mjs', '.md', '.json', '.proto', '.yaml', '.toml', '.txt']
  none(forbiddenContent([...readTree(endings), ...readTree([''], join(ROOT, '.ci'))]))
})

test('links between documents resolve', () => {
  none(brokenLinks(readTree(['.md'])))
  const text = '# A `b`, c\n# A b c\n```\n# d\n```\n[](#a-b-c) [](x.md#a-b-c-1) [](#d) [](missing.md)'
  assert.deepEqual(
    brokenLinks([{ path: 'x.md', text }]).map((problem) => problem.split(' ')[3]),
    ['#d,', 'missing.md,'],
  )
})

test('docs and comments use standard terms', () => {
  const documents = readTree(['.md', '.proto', '.yaml'])
  none(nonstandardTerms([...sources, ...documents]))
  const text = "/** Is opened\n * anew. */\nconst text = 'under way'\n// Whoever calls it\n"
  assert.deepEqual(
    nonstandardTerms([{ path: 'x.ts', text }]).map((problem) => problem.split(' ')[0]),
    ['x.ts:2', 'x.ts:4'],
  )
})

test('the parsers behind the rules find imports, functions and names', () => {
  const text =
    "import type { A } from './a.ts'\nexport * from './b.ts'\nimport 'c'\nconst d = await import('d')\n// from 'e'\n"
  assert.deepEqual(importSpecifiers(text), ['./a.ts', './b.ts', 'c', 'd'])
  const { functions, names } = readSyntax({
    path: 'x.ts',
    text: 'class A {\n  now(): number {\n    return Date.now()\n  }\n}\nconst b = (process: number) => ({ process: 1 })\n',
  })
  assert.deepEqual(functions, [
    { name: 'now', line: 2, lineCount: 3 },
    { name: 'b', line: 6, lineCount: 1 },
  ])
  assert.ok(names.some(({ name }) => name === 'Date.now'))
  assert.ok(!names.some(({ name }) => name === 'process'))
})

test('the CLI writes text only through its output layer, which escapes control characters', () => {
  const commands = sources.filter(({ path }) => /^deploy\/src\/(?!cli\/output\/)/.test(path) && !isTestFile(path))
  const direct = commands.filter(({ text }) => /\b(stdout|stderr)\.write\b|\bconsole\.(log|error|warn)\b/.test(text))
  none(direct.map(({ path }) => `${path} must use cli/output/standard-streams.ts`))
})

test('each code of proto/diagnostics.json is in use', () => {
  const groups: { codes: object }[] = JSON.parse(readFileSync(join(ROOT, 'proto/diagnostics.json'), 'utf8'))
  const product = sources.filter(({ path }) => !isTestFile(path) && !path.endsWith('diagnostic-codes.ts'))
  const names = new Set(product.flatMap(({ text }) => text.match(/\b[A-Z][A-Z0-9_]+\b/g) ?? []))
  none(groups.flatMap(({ codes }) => Object.keys(codes)).filter((code) => !names.has(code)))
})
