import assert from 'node:assert/strict'
import { PassThrough } from 'node:stream'
import { test } from 'node:test'
import { formatCount, StratalogError } from '@stratalog/proto'
import { usageError } from '../../diagnostics/command-error.ts'
import { ChunkWriter } from './chunk-writer.ts'
import { describeFailure, renderFailure } from './failure.ts'
import { formatProduceProgress } from './progress.ts'
import { formatBytes, formatRate } from './quantity.ts'
import { type PrintableRecord, recordFormat } from './record-format.ts'
import { type Column, leftColumn, renderPairs, renderTable, rightColumn } from './table.ts'

const RECORD: PrintableRecord = {
  topic: 'flights',
  partition: 3,
  offset: 42,
  timestamp: 1769860800000,
  key: Buffer.from('ABQ'),
  value: Buffer.from([0x61, 0xff]),
  headers: [{ key: 'h', value: Buffer.from('x') }],
}

function written(format: string, record: PrintableRecord, isTerminal = false): Buffer {
  const stream = new PassThrough()
  const out = new ChunkWriter(stream)
  recordFormat(format, isTerminal).write(record, out, null)
  out.flush()
  return stream.read() as Buffer
}

test('raw is the value and a newline, a null value an empty line', () => {
  assert.deepEqual(written('raw', RECORD), Buffer.from([0x61, 0xff, 0x0a]))
  assert.deepEqual(written('raw', { ...RECORD, value: null }), Buffer.from('\n'))
})

test('json shows bytes that are not text as base64', () => {
  assert.deepEqual(JSON.parse(String(written('json', RECORD))), {
    topic: 'flights',
    partition: 3,
    offset: 42,
    timestamp: 1769860800000,
    key: 'ABQ',
    valueBase64: 'Yf8=',
    headers: [{ key: 'h', value: 'x' }],
  })
})

test('templates support placeholders and escapes, and preserve bytes', () => {
  const line = written('%t/%p@%o %k=%v %V %T %D %h %%\\t\\x41\\n', RECORD)
  const expected = [
    Buffer.from('flights/3@42 ABQ='),
    Buffer.from([0x61, 0xff]),
    Buffer.from(' 2 1769860800000 2026-01-31T12:00:00.000Z h=x %\tA\n'),
  ]
  assert.deepEqual(line, Buffer.concat(expected))
  assert.throws(() => recordFormat('%q'), /unknown placeholder %q/)
  assert.throws(() => recordFormat('xml'), /invalid value "xml" for --format/)
})

test('the chunk writer keeps order across chunks and signals backpressure', async () => {
  const stream = new PassThrough({ highWaterMark: 1024 })
  const out = new ChunkWriter(stream)
  const big = Buffer.alloc(600_000, 7)
  out.appendText('start')
  assert.equal(out.appendBytes(big), true)
  out.appendText('end')
  out.flush()
  let bytes = 0
  stream.on('data', (chunk: Buffer) => {
    bytes += chunk.length
  })
  await out.drain()
  assert.equal(out.appendByte(1), false)
  assert.equal(bytes, 5 + big.length + 3)
})

test('the chunk writer does not wait for a stream that has already drained', { timeout: 10_000 }, async () => {
  const stream = new PassThrough({ highWaterMark: 1024 })
  stream.resume()
  const out = new ChunkWriter(stream)
  out.appendBytes(Buffer.alloc(2048))
  await out.flushAndWait()
  assert.equal(out.appendByte(1), true)
  await out.drain()
  assert.equal(out.appendByte(1), false)
})

test('tables align and end lines without spaces', () => {
  const rows = [
    { name: 'flights', size: 5 },
    { name: 'x', size: 12345 },
  ]
  const columns: readonly Column<(typeof rows)[number]>[] = [
    leftColumn('NAME', ({ name }) => name),
    rightColumn('SIZE', ({ size }) => size),
  ]
  const table = renderTable(columns, rows)
  assert.equal(table, 'NAME      SIZE\nflights      5\nx        12345\n')
  assert.equal(
    renderPairs([
      ['id', 'a'],
      ['longer', 'b'],
    ]),
    'id:      a\nlonger:  b\n',
  )
})

test('quantities', () => {
  assert.deepEqual([0, 1023, 1536, 5 * 1024 ** 3].map(formatBytes), ['0 B', '1023 B', '1.5 KiB', '5.0 GiB'])
  assert.deepEqual([0, 999, 1234567].map(formatCount), ['0', '999', '1,234,567'])
  assert.equal(formatRate(1000, 1024, 500), '2,000 records/s, 2.0 KiB/s')
  const progress = { recordCount: 10, bytes: 512, totalBytes: 1024, acknowledgedCount: 4 }
  const line = 'read 10 records, 512 B of 1.0 KiB (50 %), 10 records/s, 512 B/s; 4 acknowledged'
  assert.equal(formatProduceProgress(progress, 1000), line)
  assert.equal(formatProduceProgress({ ...progress, totalBytes: null }, 1000), line.replace(' of 1.0 KiB (50 %)', ''))
})

test('failures name code, message and hint, and become JSON for scripts', () => {
  const known = describeFailure(new StratalogError('TOPIC_ALREADY_EXISTS', 'topic x exists'))
  assert.equal(known.exitStatus, 4)
  assert.match(renderFailure(known, 'table'), /^error: TOPIC_ALREADY_EXISTS: topic x exists\nhint: .+\n$/)
  assert.equal(JSON.parse(renderFailure(known, 'json')).error.code, 'TOPIC_ALREADY_EXISTS')
  assert.equal(describeFailure(usageError('m', 'h')).exitStatus, 2)
  const unexpected = describeFailure(new TypeError('oops'))
  assert.equal(unexpected.code, 'UNEXPECTED')
  assert.match(renderFailure(unexpected, 'table'), /TypeError: oops\n[\s\S]*error: UNEXPECTED: oops/)
})

test('an error message that quotes a huge input is truncated, with a note', () => {
  const failure = describeFailure(usageError(`the name "${'a'.repeat(100_000)}" is too long`, 'choose another'))
  for (const format of ['table', 'json'] as const) {
    const text = renderFailure(failure, format)
    assert.ok(text.length < 17_000)
    assert.match(text, /characters omitted.* is too long/)
  }
})

test('records are escaped on a terminal only, and a template keeps its own escape sequences', () => {
  const record = { ...RECORD, value: Buffer.from('a\u001b[2K\u009b\nb') }
  assert.equal(String(written('raw', record)), 'a\u001b[2K\u009b\nb\n')
  assert.equal(String(written('raw', record, true)), 'a\\u001b[2K\\u009b\nb\n')
  assert.equal(String(written('\\x1b[1m%v', record, true)), '\u001b[1ma\\u001b[2K\\u009b\nb')
  assert.match(String(written('json', record, true)), /"value":"a\\u001b\[2K\\u009b\\nb"/)
})

test('a table cell cannot forge a row or move the cursor', () => {
  const table = renderTable([leftColumn<string>('NAME', (name) => name), leftColumn('N', () => 1)], ['a\nb\u001b[1A'])
  assert.equal(table, 'NAME               N\na\\u000ab\\u001b[1A  1\n')
})

test('a failed batch is reported with the code of its first error, not as a defect', () => {
  const failure = describeFailure(
    new AggregateError([new StratalogError('TOPIC_AUTHORIZATION_FAILED')], '1 of 2 failed'),
  )
  assert.deepEqual(
    [failure.code, failure.message, failure.stack],
    ['TOPIC_AUTHORIZATION_FAILED', '1 of 2 failed', undefined],
  )
})

test('a very long cell does not widen the other rows of a table', () => {
  const columns = [leftColumn<string>('ID', (id) => id), leftColumn<string>('STATE', () => 'empty')]
  const [, long, short] = renderTable(columns, ['x'.repeat(300), 'ab']).split('\n')
  assert.deepEqual([long, short], [`${'x'.repeat(300)}  empty`, 'ab  empty'])
})
