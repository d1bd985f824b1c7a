/** The package runs on Node 20, so its `using` declarations are translated. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runInThisContext } from 'node:vm'
import { transformSync } from 'esbuild'
import { resetDisposalErrors } from '../../packaging/bundle.mjs'

for (const keyword of ['using', 'await using']) {
  test(`an error in a block with \`${keyword}\` is not thrown again by the next iteration of a loop`, async () => {
    const source = `(async () => {
      const events = []
      for (const attempt of [1, 2]) {
        try {
          ${keyword} resource = { [Symbol.dispose]: () => events.push('disposed') }
          if (attempt === 1) throw new Error('failed')
          events.push('succeeded')
        } catch (error) {
          events.push(error.message)
        }
      }
      return events
    })()`
    const { code } = transformSync(source, { target: 'node20.12' })
    const events = await runInThisContext(`{${resetDisposalErrors(code)}}`)
    assert.deepEqual(events, ['disposed', 'failed', 'succeeded', 'disposed'])
  })
}
