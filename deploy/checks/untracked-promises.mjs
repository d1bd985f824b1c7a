/**
 * Disables the promise tracking of `node:test`, which saves an eighth of the CPU time of test processes. The tracking
 * only attributes uncaught errors to a test. Without it, such an error still fails the test file and prints its stack.
 */
import asyncHooks from 'node:async_hooks'
import { inspect } from 'node:util'
import { isMainThread } from 'node:worker_threads'

// Act only in test processes. Programs and threads that a test starts inherit the option that loads this file.
if (isMainThread && process.argv[1]?.endsWith('test-process-main.ts')) {
  const { createHook } = asyncHooks
  const noopHook = { enable: () => noopHook, disable: () => noopHook }
  asyncHooks.createHook = () => noopHook
  // `node:test` keeps the `createHook` that it finds while it loads, so the original can be restored afterwards.
  await import('node:test')
  asyncHooks.createHook = createHook
  process.on('uncaughtExceptionMonitor', (error) => process.stderr.write(`uncaught error: ${inspect(error)}\n`))
}
