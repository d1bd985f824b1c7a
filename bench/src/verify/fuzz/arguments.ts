/** The command line of `npm run fuzz`. */
import { parseArgs } from 'node:util'

export interface FuzzArguments {
  readonly seed: number
  /** The number of inputs, summed over all targets (the parsers under test); Infinity if only time is limited. */
  readonly inputCount: number
  /** The time limit; Infinity if only the number of inputs is limited. */
  readonly minutes: number
  /** Name prefixes that select the targets; empty selects all targets. */
  readonly targets: readonly string[]
  /** The index of a single input to replay on one target; null runs inputs until a limit is reached. */
  readonly inputIndex: number | null
}

export const USAGE = `npm run fuzz -- [--seed N] [--minutes M | --inputs N] [TARGET...]
npm run fuzz -- --seed N --input I TARGET     replay one input and print its bytes

Without a limit it runs for a minute, with a random seed. TARGET is a name prefix, such as records/ or files/log.`

/** Parses the command line. Throws an Error with the problem and the usage. */
export function parseArguments(argv: readonly string[], randomSeed: () => number): FuzzArguments {
  const options = {
    seed: { type: 'string' },
    minutes: { type: 'string' },
    inputs: { type: 'string' },
    input: { type: 'string' },
  } as const
  let parsed: { values: { readonly [Name in keyof typeof options]?: string }; positionals: string[] }
  try {
    parsed = parseArgs({ args: argv.filter((each) => each !== '--'), options, allowPositionals: true })
  } catch (error) {
    throw new Error(`${error instanceof Error ? error.message : error}\n${USAGE}`)
  }
  const { seed, minutes, inputs, input } = parsed.values
  const inputCount = inputs === undefined ? Number.POSITIVE_INFINITY : parseCount('--inputs', inputs)
  const limitMinutes = minutes === undefined ? (inputs === undefined ? 1 : Number.POSITIVE_INFINITY) : Number(minutes)
  if (!(limitMinutes > 0)) throw new Error(`--minutes is ${minutes}; it must be a number above 0\n${USAGE}`)
  return {
    seed: seed === undefined ? randomSeed() : parseCount('--seed', seed),
    inputCount,
    minutes: limitMinutes,
    targets: parsed.positionals,
    inputIndex: input === undefined ? null : parseCount('--input', input),
  }
}

function parseCount(option: string, text: string): number {
  const value = Number(text)
  if (text.trim() !== '' && Number.isSafeInteger(value) && value >= 0) return value
  throw new Error(`${option} is ${text}; it must be a whole number\n${USAGE}`)
}
