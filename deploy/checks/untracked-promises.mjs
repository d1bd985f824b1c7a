/**
 * Saves an eighth of the CPU time of test processes by disabling the promise tracking of `node:test`, which only serves
 * to attribute uncaught errors to a test. Such an error still fails the test file, and its stack is in the output.
 */
import asyncHooks from 'node:async_hooks'
import { inspect } from 'node:util'
import { isMainThread } from 'node:worker_threads'

// Programs and threads that a test starts are given the same options.
if (isMainThread && /\.test\.m?ts$|test-batch\.ts$/.test(process.argv[1] ?? '')) {
  const { createHook } = asyncHooks
  const none = { enable: () => none, disable: () => none }
  asyncHooks.createHook = () => none
  // `node:test` captures the function while it loads.
  await import('node:test')
  asyncHooks.createHook = createHook
  process.on('uncaughtExceptionMonitor', (error) => process.stderr.write(`uncaught error: ${inspect(error)}\n`))
}
