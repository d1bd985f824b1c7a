import assert from 'node:assert/strict'
import { test } from 'node:test'
import { COMMAND_ALIASES, OPTION_REDIRECTIONS, REDIRECTIONS } from './alias-table.ts'
import { resolveAliases } from './aliases.ts'
import { createProgram } from './program.ts'

const program = createProgram()
const resolve = (line: string): string => resolveAliases(program, line.split(' ')).join(' ')

test('the commands of other tools are translated', () => {
  for (const [typed, expected] of [
    ['-b h:1 -t t -C -o -5 -e', 'consume t --bootstrap h:1 --tail-each 5'],
    ['-G g t -o s@1000', 'consume --group g t --from @1000'],
    ['consume t --offset :end', 'consume t --from earliest'],
    ['-L -t t', 'topic describe t'],
    ['tail -n 3 t', 'consume --tail 3 t'],
    ['tail t -3', 'consume t --tail 3'],
    ['create topic t', 'topic create t'],
    ['list groups', 'group list'],
    ['topics -b h:1', 'topic list --bootstrap h:1'],
    ['export t -o json', 'replay t --output json'],
    ['-P -t t -K: -l f', 'produce t --key-separator : --file f'],
    ['consume t -f %k:%s -n 3', 'consume t --format %k:%v --count 3'],
    ['tail t -f', 'consume --tail 10 t --follow'],
    ['--brokers h:1 topic consume t -o start', 'consume t --from start --bootstrap h:1'],
    ['topics', 'topic list'],
    ['topic ls -o json', 'topic list --output json'],
    ['kafka-topics.sh --bootstrap-server=h:1 --create --topic t -p 3', 'topic create t --bootstrap h:1 --partitions 3'],
    ['console-consumer --topic t --from-beginning --group g', 'consume t --from earliest --group g'],
    [
      'consumer-groups --group g --reset-offsets --to-earliest --topic t --execute',
      'group seek g --to earliest --topic t',
    ],
    ['export t -o f.csv', 'replay t --out f.csv'],
  ] as const)
    assert.equal(resolve(typed), expected)
})

test('valid arguments stay as they are', () => {
  for (const line of [
    'dev --brokers 3',
    'produce t --key -n --header -b',
    'queue run q -- grep -e -n',
    'consume list',
    'topic describe ls',
    'broker --data list',
    '--version',
    'help topic',
  ])
    assert.equal(resolve(line), line)
})

test('a command without an equivalent names the right one', () => {
  assert.throws(() => resolve('start'), { code: 'USAGE', hint: /stratalog dev/ })
  assert.throws(() => resolve('topic add-partitions t --num 2'), { code: 'USAGE', hint: /--partitions TOTAL/ })
  assert.throws(() => resolve('produce t -f %k:%v'), { code: 'USAGE', hint: /--key-separator/ })
})

test('every alias leads to a command', () => {
  for (const typed of Object.keys(COMMAND_ALIASES).filter((each) => !/^\*|version/.test(each))) {
    const [name] = resolve(typed).split(' ')
    assert.ok(
      program.commands.some((command) => command.name() === name),
      typed,
    )
  }
})

test('advice names only commands and options that exist', () => {
  for (const advice of Object.values({ ...REDIRECTIONS, ...OPTION_REDIRECTIONS })) {
    for (const [, line] of advice.matchAll(/`stratalog ([^`]+)`/g)) {
      let command = program
      for (const word of line!.split(' ')) {
        if (word.startsWith('--'))
          assert.ok(
            command.options.some(({ long }) => long === word),
            line,
          )
        else if (command.commands.length > 0 && /^[a-z]/.test(word))
          command = command.commands.find((each) => each.name() === word) ?? assert.fail(line)
      }
    }
  }
})
