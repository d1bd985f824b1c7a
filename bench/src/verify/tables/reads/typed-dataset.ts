/** Avro records with every type of column. Each day has its own range of values, and the last day has the extremes. */
import type { Row } from '../rows.ts'
import { decimalSchema, recordSchema } from '../test-table.ts'
import { type Dataset, filter, numberAt } from './dataset.ts'

const logical = (type: string, logicalType: string): object => ({ type, logicalType })
const LINE = recordSchema('Line', {
  sku: 'string',
  price: decimalSchema(12, 2),
  sizes: { type: 'array', items: ['null', 'int'] },
})
const SCHEMA = recordSchema('Typed', {
  flag: 'boolean',
  small: 'int',
  big: 'long',
  single: 'float',
  ratio: 'double',
  label: 'string',
  blob: 'bytes',
  fixed: { type: 'fixed', name: 'Four', size: 4 },
  color: { type: 'enum', name: 'Color', symbols: ['RED', 'GREEN'] },
  uuid: logical('string', 'uuid'),
  decimal9: decimalSchema(9, 2),
  decimal18: decimalSchema(18, 4),
  decimal38: decimalSchema(38, 10),
  born: logical('int', 'date'),
  opens: logical('long', 'time-micros'),
  millis: logical('long', 'timestamp-millis'),
  micros: logical('long', 'timestamp-micros'),
  wall: logical('long', 'local-timestamp-micros'),
  place: recordSchema('Place', { floor: 'int', spot: recordSchema('Spot', { x: 'double' }) }),
  lines: { type: 'array', items: ['null', LINE] },
  matrix: { type: 'array', items: { type: 'array', items: 'long' } },
  tags: { type: 'map', values: ['null', 'string'] },
  lineBySku: { type: 'map', values: 'Line' },
})
/** The files' bounds keep only a prefix of such a string. */
const LONG_TEXT = `é😀${'x'.repeat(60)}`

/** @param number 0..19; its tens are the day. */
function ordinary(number: number): Row {
  const digits = String(number).padStart(2, '0')
  const line = { sku: `sku-${number}`, price: `${number}.05`, sizes: [[], [1, null, 3], null][number % 3] }
  return {
    flag: number >= 10,
    small: number - 10,
    big: 2n ** 53n + BigInt(number),
    single: number + 0.5,
    // Only the first day has NaN, because a file with NaN has no bounds.
    ratio: number === 3 ? Number.NaN : number / 8,
    label: `${digits} ${LONG_TEXT}`,
    blob: Buffer.of(number, 0, 0xff),
    fixed: Buffer.of(0x80, 0, 0, number),
    color: number < 10 ? 'RED' : 'GREEN',
    uuid: `123e4567-e89b-42d3-a456-4266141740${digits}`,
    decimal9: `${number - 10}.25`,
    decimal18: `${BigInt(number - 10) * 10n ** 12n + 1n}.0001`,
    decimal38: `${BigInt(number - 10) * 10n ** 26n + 1n}.0000000001`,
    born: `19${60 + number}-06-15`,
    opens: `${digits}:30:00.000001`,
    millis: new Date(Date.UTC(1960 + number, 0, 1, 0, 0, 0, 123)),
    micros: `20${digits}-03-01T12:00:00.000001Z`,
    wall: `20${digits}-03-01T02:30:00.999999`,
    place: { floor: number, spot: number % 2 === 0 ? null : { x: number / 4 } },
    lines: [[], [line, null], [line, line, line]][number % 3],
    matrix: [[BigInt(number)], [], [1n, 2n]],
    tags: new Map(number % 2 === 0 ? [] : Object.entries({ a: 'b', none: null, '': '' })),
    lineBySku: new Map([[line.sku, line]]),
  }
}

const EXTREMES: readonly Row[] = [
  {
    small: -(2 ** 31),
    big: -(2n ** 63n),
    single: Number.NEGATIVE_INFINITY,
    ratio: -0,
    label: '',
    blob: Buffer.alloc(0),
    decimal9: '-9999999.99',
    decimal18: '-99999999999999.9999',
    decimal38: `-${'9'.repeat(28)}.${'9'.repeat(10)}`,
    born: '0001-01-01',
    micros: '1500-01-01T00:00:00.000001Z',
    wall: '1969-12-31T23:59:59.999999',
    place: {},
  },
  {
    small: 2 ** 31 - 1,
    big: 2n ** 63n - 1n,
    single: Number.NaN,
    ratio: Number.MAX_VALUE,
    label: '\u{10ffff}'.repeat(40),
    blob: Buffer.alloc(40, 0xff),
    decimal9: '9999999.99',
    decimal18: '99999999999999.9999',
    decimal38: `${'9'.repeat(28)}.${'9'.repeat(10)}`,
    born: '9999-12-31',
    micros: '9999-12-31T23:59:59.999999Z',
    wall: '9999-12-31T23:59:59.999999',
  },
  {},
]

const isFrom = (row: Row, name: string, start: string): boolean => String(row[name] ?? '') >= start

export const TYPED: Dataset = {
  name: 'typed',
  async *write(table) {
    for (const day of [0, 1]) {
      const values = Array.from({ length: 10 }, (_, index) => ordinary(10 * day + index))
      await table.send(
        values.map((value) => ({ value, day, key: `key-${day}` })),
        SCHEMA,
      )
    }
    await table.send(
      EXTREMES.map((value) => ({ value, day: 2 })),
      SCHEMA,
    )
  },
  structCollections: ['lines', 'lineBySku'],
  filters: [
    filter("_timestamp < '2026-01-02T00:00:00+00:00'", (row) => row['_key'] === 'key-0'),
    filter("_timestamp >= '2026-01-02T00:00:00+00:00'", (row) => row['_key'] !== 'key-0'),
    filter("_timestamp = '2026-01-02T23:59:59.999+00:00'", (row) => row['small'] === 1),
    filter("_key = 'key-1'", (row) => row['_key'] === 'key-1'),
    filter('flag = true', (row) => row['flag'] === true),
    filter('small <= -1', (row) => numberAt(row, 'small') <= -1),
    filter('small is null', (row) => row['small'] === undefined),
    filter('big > 9007199254741001', (row) => ((row['big'] as bigint | undefined) ?? 0n) > 9007199254741001n),
    filter('single < 10', (row) => numberAt(row, 'single') < 10),
    filter('ratio <= 1.125', (row) => numberAt(row, 'ratio') <= 1.125),
    filter(`label >= '19 ${LONG_TEXT}'`, (row) => isFrom(row, 'label', '19')),
    filter(`label <= '00 ${LONG_TEXT}'`, (row) => row['label'] !== undefined && !isFrom(row, 'label', '01')),
    filter('decimal9 <= -1.25', (row) => numberAt(row, 'decimal9') <= -1.25),
    filter('decimal18 >= 1.0001', (row) => numberAt(row, 'decimal18') > 0),
    filter('decimal38 < 1.0000000001', (row) => numberAt(row, 'decimal38') < 0),
    filter("born >= '1970-01-01'", (row) => isFrom(row, 'born', '1970')),
    filter("millis < '1970-01-01T00:00:00+00:00'", (row) => numberAt(row, 'millis') < 0),
    filter("micros > '2009-03-01T12:00:00.000001+00:00'", (row) => isFrom(row, 'micros', '2010')),
    filter("wall >= '2019-03-01T02:30:00.999999'", (row) => isFrom(row, 'wall', '2019')),
    filter('place.floor = 12', (row) => numberAt(row, 'place', 'floor') === 12, 'duckdb'),
  ],
}
