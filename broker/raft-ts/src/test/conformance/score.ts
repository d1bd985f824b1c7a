/**
 * Runs etcd/raft's test scripts against this implementation and scores the output. A directive is one command of a
 * script with its expected output. The *semantic* score ignores log lines, which are specific to etcd; the *strict*
 * score compares every byte.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { ConfChangeSuite } from './confchange-suite.ts'
import { type Directive, parseScript } from './datadriven.ts'
import { InteractionSuite } from './interaction-suite.ts'
import { runQuorum } from './quorum-suite.ts'

/** A directive whose output differs in more than log lines. */
export interface Failure {
  readonly script: string
  readonly line: number
  readonly command: string
  readonly expected: string
  readonly actual: string
}

/** The result of a run. */
export interface Score {
  readonly scripts: number
  readonly directives: number
  /** The number of directives whose output matches if log lines are ignored. */
  readonly semantic: number
  /** The number of directives whose output matches including log lines. */
  readonly strict: number
  readonly failures: readonly Failure[]
}

/** The directory of the scripts, from `RAFT_CONFORMANCE_DIR`; null if that is not set. */
export function scriptsDirectory(): string | null {
  return process.env['RAFT_CONFORMANCE_DIR'] || null
}

/**
 * Runs every script, or those whose name contains `filter`; `onInexact` is called for each output that is not
 * byte-identical.
 */
export function runScripts(directory: string, filter = '', onInexact: (failure: Failure) => void = () => {}): Score {
  const failures: Failure[] = []
  let [scripts, directives, semantic, strict] = [0, 0, 0, 0]
  for (const suiteName of ['quorum', 'confchange', 'interaction']) {
    for (const file of readdirSync(join(directory, suiteName))
      .filter((name) => name.endsWith('.txt'))
      .sort()) {
      if (!file.includes(filter)) continue
      scripts++
      const run = createSuiteRunner(suiteName)
      for (const directive of parseScript(readFileSync(join(directory, suiteName, file), 'utf8'))) {
        directives++
        const actual = runCatchingErrors(run, directive)
        if (trimmed(actual) === trimmed(directive.expected)) strict++
        else onInexact({ ...directive, script: `${suiteName}/${file}`, actual })
        if (withoutLogLines(actual) === withoutLogLines(directive.expected)) semantic++
        else failures.push({ ...directive, script: `${suiteName}/${basename(file)}`, actual })
      }
    }
  }
  return { scripts, directives, semantic, strict, failures }
}

function runCatchingErrors(run: (directive: Directive) => string, directive: Directive): string {
  try {
    return run(directive)
  } catch (error) {
    return `threw ${error instanceof Error ? error.stack : String(error)}`
  }
}

function createSuiteRunner(suiteName: string): (directive: Directive) => string {
  if (suiteName === 'quorum') return runQuorum
  if (suiteName === 'confchange') {
    const suite = new ConfChangeSuite()
    return (directive) => suite.run(directive)
  }
  const suite = new InteractionSuite()
  return (directive) => suite.run(directive)
}

/** Drops log lines, so that an output of only log lines equals "ok". */
function withoutLogLines(text: string): string {
  const lines = text.split('\n').filter((line) => !/^\s*(DEBUG|INFO|WARN|ERROR) /.test(line))
  const rest = trimmed(lines.join('\n'))
  return rest === '' ? 'ok' : rest
}

function trimmed(text: string): string {
  return text
    .split('\n')
    .map((line) => line.trimEnd())
    .join('\n')
    .trim()
}
