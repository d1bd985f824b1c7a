/** Draws the keys and values of a case from a seed, so that the brokers cannot be tuned to one input. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Draw, drawer } from '../features/input-shape.ts'
import type { MixCase } from './mix-cases.ts'

/** Files with one line of base64 for each key or value. */
export interface RecordFiles {
  readonly keys: string
  readonly values: string
}

const KEY_COUNT = 100_000
/** So many that no batch repeats a value, which would compress unusually well. */
const VALUE_COUNT = 20_000
const FIELD_COUNT = 10
const WORDS = 'order paid shipped basket refund berlin lisbon osaka mobile web card voucher pending express'.split(' ')

export async function writeRecordFiles(mixCase: MixCase, seed: number, directory: string): Promise<RecordFiles> {
  const { id, values, hasKeys } = mixCase
  const draw = drawer(seed)
  const write = async (name: string, count: number, next: () => Buffer): Promise<string> => {
    const path = join(directory, `${id}-${name}`)
    await writeFile(path, Array.from({ length: count }, () => `${next().toString('base64')}\n`).join(''))
    return path
  }
  return {
    keys: await write('keys', hasKeys ? KEY_COUNT : 0, () => Buffer.from(`customer-${draw(2 ** 30)}`)),
    values: await write('values', VALUE_COUNT, () => (values === 'json' ? jsonValue(draw) : randomValue(values, draw))),
  }
}

/** Its size is within a quarter of the mean. */
function randomValue(meanBytes: number, draw: Draw): Buffer {
  const value = Buffer.allocUnsafe(Math.floor(0.75 * meanBytes) + draw(Math.floor(meanBytes / 2) + 1))
  for (let at = 0; at < value.length; at++) value[at] = draw(256)
  return value
}

function jsonValue(draw: Draw): Buffer {
  const id = Array.from({ length: 4 }, () => draw(2 ** 32).toString(16)).join('-')
  const fields = WORDS.slice(0, FIELD_COUNT).flatMap((word, index) => [
    [`${word}_state`, WORDS[draw(WORDS.length)]],
    [`count${index}`, draw(10_000)],
  ])
  return Buffer.from(JSON.stringify({ id, at: 1_800_000_000_000 + draw(2 ** 30), ...Object.fromEntries(fields) }))
}
