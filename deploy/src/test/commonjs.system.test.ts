import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'

/** Node loads ES modules with require() as long as none of them waits at its top level. */
test('CommonJS code loads the libraries with require()', async () => {
  const names = ['@stratalog/producer', '@stratalog/consumer', '@stratalog/client', '@stratalog/broker/testing']
  const source = `
    const { createProducer, createConsumer, startTestBroker } = Object.assign({}, ...${JSON.stringify(names)}.map((name) => require(name)))
    Promise.all([createProducer().close(), createConsumer().close()]).then(() => console.log(typeof startTestBroker))`
  const args = ['--conditions=typescript-source', '--input-type=commonjs', '--eval', source]
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: import.meta.dirname })
  assert.equal(stdout.trim(), 'function')
})
