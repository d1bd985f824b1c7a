/**
 * Runs test files and sends the result to the parent process. If given several files, it runs them all in this process,
 * because loading modules takes most of a unit test's time. If given one file, it runs it in a separate process, as
 * `node --test` does.
 */
import { runAndCollect, runTestFile } from './test-file.ts'

const [timeout, ...paths] = process.argv.slice(2)
const timeoutMs = Number(timeout)
const result = await (paths.length === 1
  ? runTestFile(paths[0]!, timeoutMs)
  : runAndCollect({ files: paths, isolation: 'none', timeout: timeoutMs }))
process.send?.(result, () => process.exit())
