/**
 * `npm run conformance [name]`: runs etcd/raft's test scripts against raft-ts and prints two scores. `strict` counts
 * the script commands whose output matches exactly, and `semantic` those that match if log lines are ignored.
 */
import { runScripts, scriptsDirectory } from './score.ts'

const directory = scriptsDirectory()
if (directory === null) {
  console.error('error: RAFT_CONFORMANCE_DIR is not set\nhint: CONTRIBUTING.md explains where to get the scripts')
  process.exitCode = 1
} else {
  const score = runScripts(directory, process.argv[2])
  for (const failure of score.failures) {
    console.log(`--- ${failure.script}:${failure.line} ${failure.command}`)
    console.log(`expected:\n${failure.expected}\nactual:\n${failure.actual}\n`)
  }
  console.log(
    `conformance: ${score.scripts} scripts, semantic ${score.semantic}/${score.directives}, strict ${score.strict}/${score.directives}`,
  )
  if (score.semantic < score.directives) process.exitCode = 1
}
