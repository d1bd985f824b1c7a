/** The Parquet writer's pages, dictionaries and statistics, read back by other code. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parquetMetadata, parquetReadObjects } from 'hyparquet'
import { CollectingTarget } from '../test/sink-records.ts'
import { loadParquetWriter } from './parquet-writer.ts'
import type { TableType, TableValue } from './table-type.ts'

/** Writes one column, and returns its values and the metadata of its first leaf. */
async function roundTrip(type: TableType, values: readonly TableValue[]) {
  const target = new CollectingTarget()
  const writer = (await loadParquetWriter())(target, [{ name: 'c', type }], 'snappy')
  for (const value of values) writer.add([value])
  writer.finish()
  const file = new Uint8Array(target.bytes).buffer
  const rows = await parquetReadObjects({ file })
  return { values: rows.map(({ c }) => c ?? null), ...parquetMetadata(file).row_groups[0]!.columns[0]!.meta_data! }
}

test('a dictionary is abandoned between rows, and the bounds cover all pages', async () => {
  const lists = Array.from({ length: 3000 }, (_, n) => (n % 7 === 0 ? [] : [`v${n}`, null, `é${n}`]))
  const column = await roundTrip({ kind: 'list', element: { kind: 'string' } }, [...lists, ['a']])
  assert.deepEqual(column.values, [...lists, ['a']])
  assert.deepEqual(column.encodings.toSorted(), ['PLAIN', 'RLE', 'RLE_DICTIONARY'])
  assert.partialDeepStrictEqual(column.statistics, { min_value: 'a', max_value: 'é999', null_count: 3000n })
})

test('a dictionary can begin after a page of nulls, and span several pages', async () => {
  const values = Array.from({ length: 131_072 }, (_, n) => (n < 65_600 ? null : n % 300))
  const column = await roundTrip({ kind: 'int32' }, values)
  assert.deepEqual(column.values, values)
  assert.ok(column.total_uncompressed_size < 100_000n)
})

test('bounds follow the order of each type', async () => {
  const cases: [TableType, TableValue[], unknown, unknown][] = [
    [{ kind: 'int64' }, [-1, 2n ** 62n, null, -(2 ** 40) - 1], -(2n ** 40n) - 1n, 2n ** 62n],
    [{ kind: 'double' }, [0, 1.5], -0, 1.5],
    [{ kind: 'double' }, [Number.NaN, 0, 1.5], undefined, undefined],
    [{ kind: 'boolean' }, [true, null, true], true, true],
    [{ kind: 'boolean' }, [true, false], false, true],
    [{ kind: 'string' }, ['\uffff', '😀', Buffer.from('é'), 'Ã©', ''], '', '😀'],
    [{ kind: 'string' }, [null], undefined, undefined],
  ]
  for (const [type, values, min, max] of cases) {
    const column = await roundTrip(type, values)
    assert.deepEqual(column.values.map(String), values.map(String))
    assert.deepEqual([column.statistics?.min_value, column.statistics?.max_value], [min, max])
  }
})
