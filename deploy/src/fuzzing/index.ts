/** `stratalog/fuzzing`: fuzz targets for the CLI's input parsers, used by `npm run fuzz`. */
import type { FuzzTarget } from '@stratalog/proto/fuzzing'
import { InputLines } from '../cli/input/input-lines.ts'
import { type InputRules, isJsonInput, readInputRecord } from '../cli/input/input-record.ts'
import { parseRecordPosition } from '../cli/input/record-position.ts'
import { CommandError } from '../diagnostics/command-error.ts'

const PLAIN: InputRules = { format: 'lines', keySeparator: null, keyField: null, headers: [], partition: undefined }
const INPUT_RULES: readonly InputRules[] = [
  PLAIN,
  { ...PLAIN, keySeparator: Buffer.from(':') },
  { ...PLAIN, keyField: 'id' },
  { ...PLAIN, format: 'jsonl' },
  { ...PLAIN, format: 'jsonl', keyField: 'id' },
]
const LINE_BYTES_MAX = 1_000

const isInputError = (error: unknown): boolean => error instanceof CommandError

/** Fuzzes the input of `produce`. The first byte selects the rules for converting lines to records. */
const records: FuzzTarget = {
  name: 'command/produce-input',
  samples: () => {
    const text = 'a:b\n{"id":1}:5\n'
    const object = '{"id":1,"text":"a"}\n{"id":"x"}\n'
    const record = '{"key":"k","value":{"id":5},"headers":{"h":"v"},"timestamp":5,"partition":0}\n'
    const inputs = [text, text, object, `${record}{"valueBase64":"AAEC"}\n`, record]
    return inputs.map((input, rulesIndex) => Buffer.concat([Buffer.of(rulesIndex), Buffer.from(input)]))
  },
  parse: (input) => {
    const rules = INPUT_RULES[(input[0] ?? 0) % INPUT_RULES.length]!
    const lines = new InputLines({
      source: null,
      encoding: 'auto',
      isText: isJsonInput(rules),
      lineBytesMax: LINE_BYTES_MAX,
    })
    const middle = input.length >> 1
    for (const chunk of [input.subarray(1, middle), input.subarray(Math.max(1, middle))]) {
      for (const line of lines.push(chunk)) readInputRecord(line, lines, rules)
    }
    for (const line of lines.end()) readInputRecord(line, lines, rules)
  },
  isRefusal: isInputError,
}

const positions: FuzzTarget = {
  name: 'command/record-position',
  samples: () => ['earliest', '1500', '@2026-01-31T12:00:00Z', '@1769860800000'].map((text) => Buffer.from(text)),
  parse: (input) => parseRecordPosition('--from', input.toString()),
  isRefusal: isInputError,
}

/** Parsers of this package. */
export const commandFuzzTargets: readonly FuzzTarget[] = [records, positions]
