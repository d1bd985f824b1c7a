/** `npm run fuzz`: feeds malformed input to every parser, and exits with 1 if there is a finding. */
import { randomInt } from 'node:crypto'
import type { FuzzTarget } from '@stratalog/proto/fuzzing'
import { type FuzzArguments, parseArguments } from './arguments.ts'
import { FuzzThread } from './fuzz-thread.ts'
import { type FuzzFinding, generateInput, runInputs } from './run-inputs.ts'
import { FUZZ_TARGETS } from './targets.ts'

/** The number of inputs that a target of weight 1 gets in each round over all targets. */
const INPUTS_PER_ROUND = 20_000
const PROGRESS_EVERY_MS = 30_000

interface Totals {
  inputCount: number
  parsedCount: number
  readonly findings: Map<string, { readonly first: FuzzFinding; count: number }>
}

function selectTargets(names: readonly string[]): readonly FuzzTarget[] {
  const targets = FUZZ_TARGETS.filter(({ name }) => names.length === 0 || names.some((each) => name.startsWith(each)))
  if (targets.length > 0) return targets
  throw new Error(
    `unknown target ${names.join(' or ')}; valid targets:\n${FUZZ_TARGETS.map(({ name }) => `  ${name}`).join('\n')}`,
  )
}

async function fuzzTargets(args: FuzzArguments, targets: readonly FuzzTarget[]): Promise<number> {
  const totals = new Map(
    targets.map(({ name }) => [name, { inputCount: 0, parsedCount: 0, findings: new Map() } as Totals]),
  )
  const thread = new FuzzThread()
  const endMs = performance.now() + args.minutes * 60_000
  let lastProgressAtMs = performance.now()
  let remainingInputs = args.inputCount
  console.log(`seed ${args.seed}, ${targets.length} parsers`)
  while (remainingInputs > 0 && performance.now() < endMs) {
    for (const { name, weight = 1 } of targets) {
      const count = Math.min(remainingInputs, Math.ceil(INPUTS_PER_ROUND / weight))
      if (count === 0 || performance.now() >= endMs) break
      const total = totals.get(name)!
      const tally = await thread.run({ seed: args.seed, target: name, fromIndex: total.inputCount, count })
      remainingInputs -= count
      total.inputCount += count
      total.parsedCount += tally.parsedCount
      for (const finding of tally.findings) recordFinding(total, finding, args.seed)
    }
    if (performance.now() - lastProgressAtMs > PROGRESS_EVERY_MS) {
      lastProgressAtMs = performance.now()
      console.log(`... ${sum(totals, 'inputCount')} inputs`)
    }
  }
  await thread.close()
  return printTotals(totals)
}

/** Counts a finding, and prints only the first of each kind, because one bug may be hit thousands of times. */
function recordFinding(total: Totals, finding: FuzzFinding, seed: number): void {
  const [message = '', ...stack] = finding.text.split('\n')
  const location = stack.find((line) => line.includes('/src/') || line.includes('/dist/')) ?? message
  const known = total.findings.get(`${finding.kind} ${location}`)
  if (known !== undefined) {
    known.count++
    return
  }
  total.findings.set(`${finding.kind} ${location}`, { first: finding, count: 1 })
  console.log(`\n${finding.target}: ${finding.kind}: ${[message, ...stack.slice(0, 4)].join('\n')}`)
  console.log(`to replay: npm run fuzz -- --seed ${seed} --input ${finding.inputIndex} ${finding.target}`)
}

function printTotals(totals: ReadonlyMap<string, Totals>): number {
  console.log('')
  let findingCount = 0
  for (const [name, { inputCount, parsedCount, findings }] of totals) {
    findingCount += findings.size
    const parsedPercent = inputCount === 0 ? 0 : Math.round((100 * parsedCount) / inputCount)
    const found = findings.size === 0 ? '' : `, ${findings.size} FINDINGS`
    console.log(`${name.padEnd(28)} ${String(inputCount).padStart(10)} inputs, ${parsedPercent} % parsed${found}`)
  }
  console.log(`${sum(totals, 'inputCount')} inputs, ${findingCount} findings`)
  return findingCount === 0 ? 0 : 1
}

function sum(totals: ReadonlyMap<string, Totals>, field: 'inputCount' | 'parsedCount'): number {
  return [...totals.values()].reduce((all, each) => all + each[field], 0)
}

async function replayInput({ seed }: FuzzArguments, target: FuzzTarget, inputIndex: number): Promise<number> {
  const input = generateInput(target, await target.samples(), seed, inputIndex)
  console.log(`${target.name}, ${input.length} bytes, as base64:\n${input.toString('base64')}`)
  const { findings } = await runInputs(target, { seed, target: target.name, fromIndex: inputIndex, count: 1 }, () => {})
  await target.close?.()
  console.log(findings[0] === undefined ? 'parsed or rejected, as expected' : findings[0].text)
  return findings.length === 0 ? 0 : 1
}

async function main(): Promise<number> {
  const args = parseArguments(process.argv.slice(2), () => randomInt(2 ** 40))
  const targets = selectTargets(args.targets)
  return args.inputIndex === null ? fuzzTargets(args, targets) : replayInput(args, targets[0]!, args.inputIndex)
}

main().then(
  (code) => {
    process.exitCode = code
  },
  (error: unknown) => {
    console.error(error instanceof Error ? error.message : error)
    process.exitCode = 2
  },
)
