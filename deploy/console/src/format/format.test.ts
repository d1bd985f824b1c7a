import assert from 'node:assert/strict'
import { test } from 'node:test'
import { commandLine } from './command-line.ts'
import { bytesText, integerText, perSecond, shortCount, signed, threeDigits } from './numbers.ts'
import { printableLines, printableText } from './printable-text.ts'
import { longTime, millisecondText, parseTime, shortTime } from './times.ts'

const NOW = Date.UTC(2027, 0, 14, 3, 19, 8, 214)

test('counts are shown in full, sizes and rates with three digits', () => {
  assert.equal(integerText(48_211_907), '48,211,907')
  assert.equal(signed(-187_197), '−187,197')
  assert.deepEqual([0, 1023, 1024, 1.62 * 1024 ** 4, 1023.7 * 1024].map(bytesText), [
    '0 B',
    '1,023 B',
    '1.00 KiB',
    '1.62 TiB',
    '1.00 MiB',
  ])
  assert.deepEqual([0, 9.999, 41.24, 99.96].map(threeDigits), ['0', '10.0', '41.2', '100'])
  assert.deepEqual(
    [0, 0.02, 3.14, 12_904].map((rate) => perSecond(rate).text),
    ['0', '0.1', '3.1', '12,904'],
  )
  assert.deepEqual([0, 0.5, 800, 20_000, 1_500_000].map(shortCount), ['0', '0.5', '800', '20 k', '1.5 M'])
})

test('times include the date unless it is today', () => {
  assert.equal(millisecondText(NOW, 'UTC'), '03:19:08.214')
  assert.equal(shortTime(NOW - 3_600_000, NOW, 'UTC'), '02:19')
  assert.equal(shortTime(NOW - 12 * 3_600_000, NOW, 'UTC'), '13 Jan 15:19')
  assert.equal(longTime(NOW - 400 * 86_400_000, NOW, 'UTC'), '10 Dec 2025 03:19:08.214')
})

test('times are parsed from user input', () => {
  const read = (text: string): string | null => {
    const ms = parseTime(text, NOW, 'UTC')
    return ms === null ? null : new Date(ms).toISOString()
  }
  assert.equal(read('2h ago'), '2027-01-14T01:19:08.214Z')
  assert.equal(read('1 Day 12 min ago'), '2027-01-13T03:07:08.214Z')
  assert.equal(read('3:07'), '2027-01-14T03:07:00.000Z')
  assert.equal(read('2027-01-13 18:13:05'), '2027-01-13T18:13:05.000Z')
  assert.equal(read('2027-01-13T18:13:05.5Z'), '2027-01-13T18:13:05.500Z')
  assert.equal(read('2027-01-13'), '2027-01-13T00:00:00.000Z')
  for (const wrong of ['', 'yesterday', '2027-13-01', '25:00', '14.1.2027']) assert.equal(read(wrong), null, wrong)
})

test('invisible characters are escaped', () => {
  assert.equal(printableText('a\u0000b\nc\u202ed\u200be'), 'a␀b␊c⟨202E⟩d⟨200B⟩e')
  assert.equal(printableLines('a\u0007b\n\tc'), 'a␇b\n\tc')
  assert.equal(printableText('Malmö 日本'), 'Malmö 日本')
})

test('commands can be pasted into a shell', () => {
  assert.equal(
    commandLine(['group', 'seek', ["it's mine"], '--to', '2h', false], 'log1.example:9400'),
    `stratalog group seek 'it'\\''s mine' --to 2h --bootstrap log1.example:9400`,
  )
})
