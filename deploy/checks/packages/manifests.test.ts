/**
 * The root package, which users install, combines all workspace packages. Its dependencies and exports must match
 * theirs.
 */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { test } from 'node:test'
import { readLayers } from '../tidy/layers.ts'
import { ROOT } from '../tidy/source-tree.ts'

type Versions = Readonly<Record<string, string>>

interface Manifest {
  readonly name: string
  readonly version: string
  readonly exports: Readonly<Record<string, string | Readonly<Record<string, string>>>>
  readonly dependencies?: Versions
  readonly devDependencies?: Versions
  readonly optionalDependencies?: Versions
}

function manifestOf(directory: string): Manifest {
  return JSON.parse(readFileSync(join(ROOT, directory, 'package.json'), 'utf8')) as Manifest
}

const root = manifestOf('.')
const installed = Object.keys(readLayers().packages)
  .filter((directory) => directory !== 'bench' && directory !== 'proto/test-support')
  .map(manifestOf)
const ours = new Set(installed.map(({ name }) => name))

test('the root depends on what its packages depend on, in the same versions', () => {
  for (const kind of ['dependencies', 'optionalDependencies'] as const) {
    const wanted: Record<string, string> = {}
    for (const manifest of installed) {
      for (const [name, version] of Object.entries(manifest[kind] ?? {})) {
        if (ours.has(name)) continue
        assert.equal(wanted[name] ?? version, version, `${name} is required in two versions`)
        wanted[name] = version
      }
    }
    assert.deepEqual(root[kind], wanted, `${kind} of the root's package.json`)
  }
})

test("the root has the console's build dependencies, in the same versions", () => {
  const wanted = manifestOf('deploy/console').devDependencies ?? {}
  for (const name of ['esbuild', 'preact', '@preact/signals']) {
    assert.equal(root.devDependencies?.[name], wanted[name], name)
  }
})

test('packages depend on each other at the shared version', () => {
  for (const manifest of installed) {
    assert.equal(manifest.version, root.version, manifest.name)
    const all = { ...manifest.dependencies, ...manifest.devDependencies, ...manifest.optionalDependencies }
    for (const [name, version] of Object.entries(all)) {
      if (ours.has(name)) assert.equal(version, root.version, `${name} in ${manifest.name}`)
    }
  }
})

test('separately packed packages include the licence', () => {
  const licence = readFileSync(join(ROOT, 'LICENSE'), 'utf8')
  for (const directory of [
    'proto',
    'proto/bucket',
    'proto/client',
    'proto/iceberg',
    'proto/kafka',
    'proto/registry',
    'producer',
    'consumer',
    'broker/raft-ts',
  ]) {
    assert.equal(readFileSync(join(ROOT, directory, 'LICENSE'), 'utf8'), licence, directory)
  }
})

test('the root package has the same exports as the package in deploy/', () => {
  const built = (path: string | undefined): string => String(path).replace('./dist/', './dist/deploy/src/')
  const wanted = Object.entries(manifestOf('deploy').exports)
    .filter(([entry]) => entry !== './fuzzing')
    .map(([entry, target]) => {
      assert.ok(typeof target === 'object')
      const name = posix.basename(String(target['default']), '.js')
      const [esm, commonJs] = [`./dist/${name}.js`, `./dist/commonjs/${name}.cjs`]
      // The order matters: loaders that can require an ES module must not get a second copy.
      const conditions = { types: built(target['types']), 'module-sync': esm, module: esm, require: commonJs }
      return [entry, { ...conditions, default: esm }]
    })
  const offered = Object.entries(root.exports).filter(([, target]) => typeof target === 'object')
  assert.equal(JSON.stringify(offered, null, 1), JSON.stringify(wanted, null, 1))
})
