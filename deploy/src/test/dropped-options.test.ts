/** The CLI rejects options that would have no effect. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Command, InvalidArgumentError, type Option } from 'commander'
import { createProgram } from '../cli/program.ts'
import { runCommand } from './run-command.ts'

/** Nearly every option accepts two of these values, or of its own choices. */
const SAMPLE_VALUES = '1 2 5000 6000 5s 6s a=1 b=2 stable empty read write producer_byte_rate consumer_byte_rate'.split(
  ' ',
)

function* commandsBelow(command: Command, path: readonly string[]): Generator<readonly [Command, string[]]> {
  for (const subcommand of command.commands) {
    yield [subcommand, [...path, subcommand.name()]]
    yield* commandsBelow(subcommand, [...path, subcommand.name()])
  }
}

function accepts(option: Option, text: string): boolean {
  try {
    option.parseArg?.(text, undefined)
    return true
  } catch (error) {
    if (error instanceof InvalidArgumentError) return false
    throw error
  }
}

test('every option with a value is documented as repeatable, or rejects a second value', () => {
  let checkedCount = 0
  for (const [command, path] of commandsBelow(createProgram(), [])) {
    for (const option of command.options.filter(({ required, hidden }) => required && !hidden)) {
      const name = `${path.join(' ')} ${option.long}`
      const [first, second] = (option.argChoices ?? SAMPLE_VALUES).filter((text) => accepts(option, text))
      if (first === undefined || second === undefined) continue
      checkedCount++
      const parse = (): unknown => command.parseOptions([option.long!, first, option.long!, second])
      if (option.description.includes('repeatable')) assert.doesNotThrow(parse, name)
      else assert.throws(parse, { code: 'USAGE', message: /is given more than once/ }, name)
    }
  }
  assert.ok(checkedCount > 800, `only ${checkedCount} options were checked`)
})

test('conflicting and misplaced options are usage errors', async () => {
  for (const [args, text] of [
    ['broker --print-config --listen a:1 --listen=b:2', /--listen is given more than once/],
    ['broker --print-config --data a --set data.dir=b', /--data and --set data\.dir give different values/],
    ['broker --print-config --listen a:1 --set listen=a:2', /--listen and --set listen give different values/],
    ['broker --print-config --set join= --set data.dir=a --set data.dir=b', /data\.dir is given more than once/],
    ['broker --data a list --bootstrap 127.0.0.1:1', /--data has no effect before the subcommand list/],
  ] as const) {
    const { status, stderr } = await runCommand(args.split(' '))
    assert.equal(status, 2, stderr)
    assert.match(stderr, text)
  }
})

test('an option may be repeated with the same value', async () => {
  const args = 'broker --print-config --listen a:1 --listen a:1 --data a --set data.dir=a --set data.dir=a'
  const { status, stdout, stderr } = await runCommand(args.split(' '))
  assert.equal(status, 0, stderr)
  assert.match(String(stdout), /^data\.dir = "a"/m)
})
