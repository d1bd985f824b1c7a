// Runs the demo of the installed CLI, and loads the web console from its broker.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync } from 'node:fs'

const CLI = 'node_modules/stratalog/deploy/bin/stratalog.mjs'

const args = [CLI, 'demo', '--data', mkdtempSync('demo-'), '--port', '0']
const demo = spawn(process.execPath, args)
const closed = once(demo, 'close')
let text = ''
try {
  await new Promise((resolve, reject) => {
    for (const stream of [demo.stdout, demo.stderr]) {
      stream.on('data', (part) => {
        text += part
        if (text.includes('stop with Ctrl-C')) resolve()
      })
    }
    void closed.then(() => reject(new Error(text)))
  })
  assert.match(text, /loaded 20,000 flights/)
  assert.match(text, /read 20,000, .*; no duplicates/)
  const url = `http://${/serves at (\S+)/.exec(text)[1]}/`
  const page = await (await fetch(url, { headers: { accept: 'text/html' } })).text()
  const script = await fetch(new URL(/assets\/main-\w+\.js/.exec(page)[0], url))
  assert.equal(script.status, 200, await script.text())
} finally {
  demo.kill()
  await closed
}
console.log('the demo ran')
