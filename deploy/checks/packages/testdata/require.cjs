// Each entry has the same exports with require() as with import. Where Node can require an ES module, they are identical.
// Elsewhere require() loads the CommonJS build, which must find the worker thread of a bucket.
const assert = require('node:assert/strict')
const { exports: entries } = require('stratalog/package.json')

async function main() {
  for (const [entry, target] of Object.entries(entries)) {
    if (typeof target === 'string') continue
    const name = `stratalog${entry.slice(1)}`
    const [required, imported] = [require(name), await import(name)]
    assert.deepEqual(Object.keys(required).sort(), Object.keys(imported), name)
    if (!process.features.require_module) continue
    for (const key of Object.keys(imported)) assert.equal(required[key], imported[key], `${key} of ${name}`)
  }
  await require('./bucket.cjs')(require, { hasOptionalDependencies: !process.argv.includes('--without-optional') })
  console.log(`require() ran on ${process.version}`)
}

void main()
