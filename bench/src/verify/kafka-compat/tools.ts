/** Checks that Kafka's own tools print the same output against Stratalog as against Apache Kafka. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Report } from './report.ts'
import { startApacheKafka, startStratalog } from './servers.ts'
import { runInOwnProcess, ToolProcess } from './tool-process.ts'
import { MASKS, TOOL_FILES, TOOL_STEPS, type ToolStep } from './tool-steps.ts'

/** Only this many characters from the end of a tool's stderr are compared, because it also holds warnings and logs. */
const STDERR_CHARACTERS_MAX = 2000
/** Detects a tool that cannot start. It prints the same error for both brokers, which must not count as a pass. */
const MISSING_TOOL_PATTERN = /ClassNotFoundException/

export async function compareTools(report: Report, isChosen: (name: string) => boolean): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-tools-'))
  for (const [name, content] of Object.entries(TOOL_FILES))
    await writeFile(join(directory, name), JSON.stringify(content))
  try {
    await using reference = await startApacheKafka()
    // Deny ACLs are refused while authorization is off.
    await using stratalog = await startStratalog(3, { authorization: 'log' })
    await using kafkaTools = await ToolProcess.start()
    await using stratalogTools = await ToolProcess.start()
    for (const step of TOOL_STEPS) {
      if (!isChosen(step.name)) continue
      const [expected, actual] = await Promise.all([
        normalizedOutputOf(step, kafkaTools, reference.brokers, directory),
        normalizedOutputOf(step, stratalogTools, stratalog.brokers, directory),
      ])
      if (MISSING_TOOL_PATTERN.test(expected)) report.failed(step.name, `Kafka has no such tool:\n${expected}`)
      else if (expected === actual) report.passed(step.name)
      else if (step.difference !== undefined) report.passed(step.name, `differs: ${step.difference}`)
      else report.failed(step.name, `Kafka:\n${expected}\nStratalog:\n${actual}`)
    }
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

async function normalizedOutputOf(
  step: ToolStep,
  tools: ToolProcess,
  brokers: string,
  directory: string,
): Promise<string> {
  const { mainClass, args, input = '', masks = [], sortsOutput = false } = step
  const run = step.needsOwnProcess === true ? runInOwnProcess : tools.run.bind(tools)
  const { status, stdout, stderr } = await run(mainClass, args(brokers, directory), input)
  const text = [...masks, ...MASKS].reduce((all, [pattern, mask]) => all.replace(pattern, mask), stdout).trim()
  const lines = text.split('\n').map((line) => line.trim())
  const failure = status === '0' ? '' : `\nstatus ${status}: ${stderr.trim().slice(-STDERR_CHARACTERS_MAX)}`
  return (sortsOutput ? lines.sort() : lines).join('\n') + failure
}
