/**
 * Runs test files and sends the result to the parent. Several files share this process, because loading modules takes
 * most of a unit test's time. A single file gets a process of its own, as with `node --test`.
 */
import { runAndCollect, runTestFile } from './test-file.ts'

const [timeout, ...paths] = process.argv.slice(2)
const timeoutMs = Number(timeout)
const result = await (paths.length === 1
  ? runTestFile(paths[0]!, timeoutMs)
  : runAndCollect({ files: paths, isolation: 'none', timeout: timeoutMs }))
process.send?.(result, () => process.exit())
