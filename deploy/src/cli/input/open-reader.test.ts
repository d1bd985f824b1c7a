/** Tests the readers of CSV and JSON arrays, with input in chunks of any size. */
import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { test } from 'node:test'
import { quoteIfNeeded } from '@stratalog/consumer/tables'
import * as fc from '@stratalog/test-support/fast-check'
import { CommandError } from '../../diagnostics/command-error.ts'
import type { RecordEncoder } from '../schema/record-encoder.ts'
import { type InputOptions, inputRulesFromOptions } from './input-options.ts'
import { readerFactory } from './open-reader.ts'

type Options = Partial<InputOptions>

const NO_SCHEMAS = { selectedCodec: () => null } as unknown as RecordEncoder
const ARRAY: Options = { format: 'json-array' }
const AS_TEXT: Options = { separator: ',', headerLine: 1, columnType: [{ name: null, type: 'string' }] }

/** Returns the items in order, and last an error with its hint. */
async function readChunks(chunks: Iterable<Buffer>, given: Options, itemCountMax = Infinity): Promise<string[]> {
  const options = { format: 'csv', encoding: 'auto', ...given } as InputOptions
  const results: string[] = []
  const [reader] = await readerFactory(options, inputRulesFromOptions(options), NO_SCHEMAS)(given.file?.[0] ?? null, 0)
  try {
    for await (const batch of reader.read(Readable.from(chunks))) {
      for (const item of batch) if (item.length > 0) results.push(String(item))
      if (results.length >= itemCountMax) break
    }
  } catch (error) {
    if (!(error instanceof CommandError)) throw error
    results.push(`${error.code}: ${error.message}; ${error.hint}`)
  }
  return results
}

/** Also checks that the result does not depend on where chunks end. */
async function read(input: string | Buffer, options: Options = {}): Promise<string[]> {
  const bytes = Buffer.from(input)
  const results = await readChunks([bytes], options)
  if (bytes.length < 1000)
    assert.deepEqual(
      await readChunks(
        Array.from(bytes, (byte) => Buffer.of(byte)),
        options,
      ),
      results,
    )
  return results
}

test('the forms that spreadsheets save give the same records', async () => {
  const expected = ['{"id":1,"name":"Zoë €"}', '{"id":2,"name":"a,b;\\"c\\""}']
  const table = (separator: string, end = '\n'): string =>
    ['id~name', '1~Zoë €', '2~"a,b;""c"""', ''].join(end).replaceAll('~', separator)
  const utf16 = Buffer.from(`\ufeff${table('\t', '\r\n')}`, 'utf16le')
  const inputs: [string | Buffer, Options?][] = [
    ...[',', ';', '\t', '|', ', '].map((separator): [string] => [table(separator)]),
    [table(',', '\r\n').trimEnd()],
    [table(',', '\r')],
    [table(', ').replace(', "', ',"')],
    [`\ufeff${table(';')}`, { encoding: 'UTF8' }],
    [`sep=:\r\n${table(':')}`],
    [utf16],
    [Buffer.from(utf16).swap16()],
    [Buffer.from(table(';').replace('€', '\x80'), 'latin1'), { encoding: 'windows-1252' }],
    [`\n,,\n${table(',', ',,\n,,,\n\n')}`],
    [table(',', ',\n').replace('name,', ' name ')],
    [table(',').replace(/^./gm, ',$&')],
    [`"Q1" report\n\n${table(';')}`, { headerLine: 3 }],
    [table(',').replace('id,name\n', ''), { columns: ['id', 'name'] }],
    [table(','), { columns: ['id', 'name'] }],
    [table(',').replace('id,name', 'a,a'), { columns: ['id', 'name'], headerLine: 1 }],
  ]
  for (const [input, options] of inputs) assert.deepEqual(await read(input, options), expected, String(input))
  for (const title of ['Orders, 2026\nby day\n', 'Orders;\n;\n'])
    assert.deepEqual(await read(title + table(';')), expected)
  for (const input of ['From,May\nTo,June\n\na,b,c\n1,2,3\n', 'name\nDoe, Jo\nRoe, Al\n', 'a,,b,\nx,y,z,w\nk,l,m,n\n'])
    assert.match((await read(input))[0]!, /^INPUT_INVALID: line \d may be the header, but so may line 1.*--header-line/)
  assert.deepEqual(await read(''), [])
})

test('numbers are inferred however programs write them', async () => {
  const cells = ['1.00E+05', '.097', '0.12345678901234567', '  5 ', '+1.5', '-0', '2.50']
  const rows = await read(`a\n${cells.join('\n')}\n`)
  assert.deepEqual(
    rows.map((text) => JSON.parse(text).a),
    cells.map(Number),
  )
  assert.deepEqual(await read('a\n"1,234"\n5\n', { decimalSeparator: 'point' }), ['{"a":1234}', '{"a":5}'])
  const columns: [string[], unknown[]][] = [
    [
      ['NA', '9', '-'],
      [null, 9, null],
    ],
    [
      ['9,5', '1.234', 'n/a'],
      [9.5, 1234, null],
    ],
    [
      ['1,200.50', '1,234', '5'],
      [1200.5, 1234, 5],
    ],
    [
      ['1,234,567', '5'],
      [1234567, 5],
    ],
  ]
  for (const [texts, values] of columns) {
    const column = await read(`id;a\n${texts.map((text) => `x;${text}\n`).join('')}`)
    assert.deepEqual(
      column.map((text) => JSON.parse(text).a),
      values,
    )
  }
})

test('a value after the sample is checked too', async () => {
  const last = async (row: string, lastRow: string): Promise<string> =>
    (await read(`a,b\n${`${row}\n`.repeat(10_005)}${lastRow}\n`)).at(-1)!
  assert.equal(await last('1,', '1,9'), '{"a":1,"b":9}')
  assert.match(await last('1,', '1,9\n1,x'), /^INPUT_INVALID.*'b=string'/)
  assert.match(await last('1,7', '1,+4930123'), /^INPUT_INVALID.*'b=string'/)
  assert.equal(await last('1,7', '1,null'), '{"a":1,"b":null}')
  assert.deepEqual(await read('conversion\n0.10\n'), ['{"conversion":0.10}'])
})

test('a first column without a name is the index', async () => {
  assert.deepEqual(await read(',a\n0,x\n1,y\n'), ['{"index":0,"a":"x"}', '{"index":1,"a":"y"}'])
})

test('a .json file has one array, or values in any layout', async () => {
  const named = { format: undefined, file: ['a.JSON'] } as unknown as Options
  for (const input of ['[{"a":1},\n{"a":2}]', '{"a":1}\r\n\r\n{"a":2}', '{\n "a": 1\n}\n{\n "a": 2\n}\n'])
    assert.deepEqual(await read(input, named), ['{"a":1}', '{"a":2}'])
  assert.match((await read('{"a":1}\n{"a":\n', named))[1]!, /item 2 \(line 2\) is not closed/)
  assert.match((await read('{"a":1},\n', named))[0]!, /item 1 \(line 1\) of a.JSON is not JSON/)
})

test('JSON that is not one value per line needs --format', async () => {
  const lines = { format: undefined } as unknown as Options
  assert.match((await read('[{"a":1},{"a":2}]', lines))[0]!, /^INPUT_INVALID.*--format json-array/)
  assert.match((await read('[{"a":1}]', { ...lines, file: ['a.jsonl'] }))[0]!, /--format json-array/)
  assert.match((await read('{\n  "a": 1\n}\n', lines))[0]!, /^INPUT_INVALID.*--format whole/)
  assert.deepEqual(await read('{\n  "a": 1\n}\n', { format: 'whole' }), ['{\n  "a": 1\n}\n'])
})

test('ids stay text, and declared types apply', async () => {
  const columns = [
    ['01067', '80331'],
    ['+4930123', '0171234567'],
    ['12345678901234567890', '22345678901234567890'],
    ['1', 'true'],
    ['1', '5" disk'],
    ['none', 'unknown'],
  ]
  for (const cells of columns) {
    const rows = await read(`a,b\n${cells.map((cell) => `${cell},1.5\n`).join('')}`)
    assert.deepEqual(
      rows,
      cells.map((a) => JSON.stringify({ a, b: 1.5 })),
    )
  }
  assert.deepEqual(await read('version\n1.9\n1.10\n'), ['{"version":"1.9"}', '{"version":"1.10"}'])
  assert.deepEqual(await read('a,b\n19.90,20.0\n5.25,5.25\n'), ['{"a":19.90,"b":20.0}', '{"a":5.25,"b":5.25}'])
  assert.deepEqual(await read('a,b,__proto__\nTRUE,"",""\nfalse,,1\n'), [
    '{"a":true,"b":"","__proto__":null}',
    '{"a":false,"b":null,"__proto__":1}',
  ])
  const columnType = [
    { name: null, type: 'number' },
    { name: 'c', type: 'json' },
    { name: 'd', type: 'skip' },
  ] as const
  assert.deepEqual(await read('a,b,c,d\n+01.10,12345678901234567890,[ 1.0 ],x\n', { columnType }), [
    '{"a":1.10,"b":12345678901234567890,"c":[1.0]}',
  ])
  assert.deepEqual(await read('a;b\n1.234;1,234\n', { decimalSeparator: 'comma' }), ['{"a":1234,"b":1.234}'])
  assert.deepEqual(await read('a,b\n1\n2,3,\n4,5\n', { allowRaggedRows: true }), [
    '{"a":1,"b":null}',
    '{"a":2,"b":3}',
    '{"a":4,"b":5}',
  ])
})

test('ambiguous input is reported with its line and an option, before any record', async () => {
  const number: Options = { columnType: [{ name: 'b', type: 'number' }] }
  const cases: [string | Buffer, RegExp, Options?][] = [
    ['a;b,c\n1;2,3\n', /^INPUT_INVALID: line 1 .*--separator comma or --separator semicolon/],
    [Buffer.from('a,b\r\n1,2\r\n3,\xe9\r\n', 'latin1'), /^INPUT_INVALID: line 3 is not utf-8.*--encoding/],
    [Buffer.from('a,b\n1,2\n', 'utf16le'), /^INPUT_INVALID.*--encoding utf-16le/],
    ['PK\x03\x04 workbook', /^INPUT_INVALID.*save the spreadsheet as CSV/],
    ['1,Ann\n2,Bob\n', /^INPUT_INVALID: line 1 should be the header.*--header-line.*--columns/],
    ['a,b\n', /^INPUT_INVALID: line 5 should be the header/, { headerLine: 5 }],
    ['a,a\n1,2\n', /^INPUT_INVALID: line 1 has the column "a" twice.*--columns/],
    ['a,,b\n0,x,y\n', /^INPUT_INVALID: line 2 has a value in column 2.*--columns/],
    ['a,b\n"x\r\ny",2\n3\n', /^INPUT_INVALID: line 4 has 1 cell, but the header in line 1 has 2.*--allow-ragged-rows/],
    ['a,b\nx,\nDoe, Jo,\ny,\n', /^INPUT_INVALID: line 3 has 3 cells/],
    ['a,b\n1,2\n3,4,5\n', /^INPUT_INVALID: line 3 has 3 cells/, { allowRaggedRows: true }],
    ['name\nAnn\nDoe, Jo\nBob\n', /^INPUT_INVALID: line 3 has 2 cells/],
    ['a,b,c\nx,y,2\nTotal,,2\n', /^INPUT_INVALID: line 3 looks like a row of totals.*--column-type 'a=string'/],
    ['a,b\n1,2\na,b\n', /^INPUT_INVALID: line 3 repeats the header/],
    ['a,b\n1,2\n"3,4\n5,6\n', /^INPUT_INVALID: line 3 has a quote that is never closed/],
    ['a,b\n1,"x\n2,"y"\n', /^INPUT_INVALID: line 2 has text after the closing quote in column 2/],
    ['a;b\nx;1,500\n', /^INPUT_INVALID: line 2 .*--decimal-separator/],
    ['a;b\nx;1.5\ny;2,5\n', /^INPUT_INVALID: line 3 .*'b=string'/],
    ['a;b\nx;12\ny;1.234\n', /^INPUT_INVALID: line 3 /],
    ['a;b\nx;1.000\n', /^INPUT_INVALID: line 2 .*--decimal-separator/, number],
    ['a,b\nx,1\ny,many\n', /^INPUT_INVALID: line 3 has "many" in column "b", which is not a number/, number],
    ['a,b\n1,2\n2,3\nTotal,5\n', /^INPUT_INVALID: line 4 has "Total".*--column-type 'a=string'/],
    ...['007', '+49', '12345678901234567890', '1e999'].map((cell): [string, RegExp] => [
      `a\n1\n${cell}\n20\n`,
      /^INPUT_INVALID: line 3 .*a number or an id.*'a=number'.*'a=string'/,
    ]),
    ['a\n1.5\ninf\n', /^INPUT_INVALID: line 3 has "inf"/],
    ['a\n9\n#DIV/0!\n', /^INPUT_INVALID: line 3 /],
    ['a\n(9.50)\n(100.00)\n20.00\n', /^INPUT_INVALID: line 2 /],
    ['a\n9.50-\n１２\n', /^INPUT_INVALID: line 2 /],
    ['a\n$5\n$12\n', /^INPUT_INVALID: line 2 has "\$5"/],
    ['a\n"1,5"\n5\n', /^INPUT_INVALID: line 2 /],
    ['a,c\n1,2\n', /^USAGE: the input has no column "b"/, number],
    ["a\n'007\n", /^INPUT_INVALID: line 2 .*--spreadsheet/],
  ]
  for (const [input, message, options] of cases) assert.match((await read(input, options))[0]!, message)
})

test('a cell after the sample must fit the inferred type, unless it is skipped', async () => {
  const input = `a\n${'1\n'.repeat(10_000)}007\n2\n`
  assert.match((await read(input)).at(-1)!, /^INPUT_INVALID: line 10002 has "007".*--column-type 'a=string'/)
  assert.deepEqual(await read(input, { skipLines: 10_002 }), ['{"a":2}'])
  const thousands = await read(input.replace('007', '1.234'), { separator: ';' })
  assert.match(thousands.at(-1)!, /^INPUT_INVALID: line 10002 .*--decimal-separator/)
})

test('any text survives as a cell', async () => {
  const cell = fc.string({ unit: fc.constantFrom(...'a1 ,;"\r\n\0é😀') })
  const rows = fc.array(fc.tuple(fc.option(cell), cell), { maxLength: 5 })
  const property = fc.property(rows, fc.constantFrom('\n', '\r\n', '\r'), async (table, end) => {
    const lines = table.map(([a, b], id) => `${id},${a === null ? '' : quoteIfNeeded(a)},${quoteIfNeeded(b)}`)
    const expected = table.map(([a, b], id) => JSON.stringify({ id: String(id), a, b }))
    assert.deepEqual(await read(['id,a,b', ...lines].join(end), AS_TEXT), expected)
  })
  await fc.assert(property)
})

test('input without an end is streamed', async () => {
  function* endless(first: string, repeated: string): Generator<Buffer> {
    yield Buffer.from(first)
    for (;;) yield Buffer.from(repeated.repeat(1000))
  }
  assert.equal((await readChunks(endless('a,b\r', '1,x\r'), {}, 1))[0], '{"a":1,"b":"x"}')
  assert.ok((await readChunks(endless('a,b\n', '1,x\n'), AS_TEXT, 1)).length <= 1000)
  assert.equal((await readChunks(endless('[', '{"a":1},'), ARRAY, 1))[0], '{"a":1}')
})

test('the items of a JSON array keep their digits', async () => {
  const items = ['{"id":12345678901234567890,"a":[1.10,{}]}', '"],\\"\\\\"', 'null', '1e5']
  assert.deepEqual(await read(`[${items.join(',')}]`, ARRAY), items)
  assert.deepEqual(await read(`\ufeff[\r\n  ${items.join(' ,\r\n  ').replaceAll(':', ':\n ')}\r\n]\r\n`, ARRAY), items)
  assert.deepEqual(await read(' [ ] ', ARRAY), [])
  assert.deepEqual(await read('[x,2]', { ...ARRAY, skipLines: 1 }), ['2'])
  const cases: [string, RegExp][] = [
    ['{"a":1}', /line 1 does not begin a JSON array/],
    ['[1,\n2,\n{a}]', /item 3 \(line 3\) is not JSON/],
    ['[1,]', /item 2 \(line 1\) is not JSON/],
    ['[1 2]', /item 1 \(line 1\) is not JSON/],
    ['[1,\n23', /line 2 is the last, and the JSON array is not closed/],
    ['[1]\n[2]', /line 2 has text after the end/],
  ]
  for (const [input, message] of cases) assert.match((await read(input, ARRAY)).at(-1)!, message)
})
