/** The records of the workload `features`. A seed draws their shape, so that no feature can be tuned to one input. */
import { randomInt } from 'node:crypto'

export interface InputShape {
  readonly seed: number
  readonly fieldCount: number
  /** The levels of objects and lists below a record. */
  readonly nesting: number
  /** The greatest number of words in a text. */
  readonly wordCountMax: number
  readonly batchBytes: number
  readonly codec: 'none' | 'gzip' | 'lz4' | 'zstd'
  readonly recordsPerKey: number
}

type Field =
  | { readonly kind: 'text' | 'label' | 'integer' | 'decimal' | 'flag' }
  | { readonly kind: 'list'; readonly item: Field }
  | { readonly kind: 'object'; readonly members: Readonly<Record<string, Field>> }

export type Draw = (bound: number) => number

export const PARTITION_COUNT = 6
const WORDS = [
  'harbour',
  'invoice',
  'late',
  'Zürich',
  'pallet',
  'of',
  'the',
  '倉庫',
  'склад',
  'sealed',
  '12"',
  'crate',
  'north',
]
const LABELS = ['open', 'packed', 'sent', 'lost', 'refunded']
const SCALARS = ['text', 'label', 'integer', 'decimal', 'flag'] as const
const TYPES = {
  text: { avro: 'string', json: 'string' },
  label: { avro: 'string', json: 'string' },
  integer: { avro: 'int', json: 'integer' },
  decimal: { avro: 'double', json: 'number' },
  flag: { avro: 'boolean', json: 'boolean' },
} as const

export function drawShape(seed: number = randomInt(2 ** 31)): InputShape {
  const draw = drawer(seed)
  const pick = <Item>(items: readonly Item[]): Item => items[draw(items.length)]!
  return {
    seed,
    fieldCount: 4 + draw(12),
    nesting: draw(3),
    wordCountMax: pick([8, 24, 64]),
    batchBytes: pick([16_384, 131_072, 1_000_000]),
    codec: pick(['none', 'gzip', 'lz4', 'zstd']),
    recordsPerKey: pick([1, 2, 8]),
  }
}

/** Every record has the fields `id`, `state` and `price`, which filters and queries use. */
export class Records {
  readonly #shape: InputShape
  readonly #root: Field

  constructor(shape: InputShape) {
    const draw = drawer(shape.seed + 1)
    const membersOf = (count: number, depth: number): Record<string, Field> =>
      Object.fromEntries(Array.from({ length: count }, (_, index) => [`field${index}`, fieldOf(index, depth)]))
    const fieldOf = (index: number, depth: number): Field => {
      if (index % 4 !== 1 || depth === 0) return { kind: index === 0 ? 'text' : SCALARS[draw(SCALARS.length)]! }
      const object: Field = { kind: 'object', members: membersOf(2 + draw(4), depth - 1) }
      return draw(2) === 0 ? object : { kind: 'list', item: object }
    }
    const known = { id: { kind: 'label' }, state: { kind: 'label' }, price: { kind: 'decimal' } } as const
    this.#shape = shape
    this.#root = { kind: 'object', members: { ...known, ...membersOf(shape.fieldCount, shape.nesting) } }
  }

  keyAt(index: number): string {
    return `item-${Math.floor(index / this.#shape.recordsPerKey)}`
  }

  valueAt(index: number): Record<string, unknown> {
    const draw = drawer(this.#shape.seed + index)
    const make = (field: Field): unknown => {
      switch (field.kind) {
        case 'text':
          return Array.from({ length: draw(this.#shape.wordCountMax) }, () => WORDS[draw(WORDS.length)]).join(' ')
        case 'label':
          return LABELS[draw(LABELS.length)]
        case 'integer':
          return draw(1_000_000)
        case 'decimal':
          return draw(100_000) / 100
        case 'flag':
          return draw(2) === 0
        case 'list':
          return Array.from({ length: draw(4) }, () => make(field.item))
        case 'object':
          return mapMembers(field.members, make)
      }
    }
    return { ...(make(this.#root) as object), id: this.keyAt(index) }
  }

  get avroSchema(): object {
    let recordCount = 0
    const schemaOf = (field: Field): unknown => {
      if (field.kind === 'list') return { type: 'array', items: schemaOf(field.item) }
      if (field.kind !== 'object') return TYPES[field.kind].avro
      const fields = Object.entries(field.members).map(([name, member]) => ({ name, type: schemaOf(member) }))
      return { type: 'record', name: `Part${recordCount++}`, fields }
    }
    return schemaOf(this.#root) as object
  }

  get jsonSchema(): object {
    const schemaOf = (field: Field): object => {
      if (field.kind === 'list') return { type: 'array', items: schemaOf(field.item) }
      if (field.kind !== 'object') return { type: TYPES[field.kind].json }
      return { type: 'object', properties: mapMembers(field.members, schemaOf), required: Object.keys(field.members) }
    }
    return schemaOf(this.#root)
  }
}

function mapMembers(members: Readonly<Record<string, Field>>, map: (field: Field) => unknown): object {
  const result: Record<string, unknown> = {}
  for (const name in members) result[name] = map(members[name]!)
  return result
}

/** Returns a function that draws integers below its argument. */
export function drawer(seed: number): Draw {
  let state = seed | 0
  return (bound) => {
    state = (state + 0x9e3779b9) | 0
    const mixed = Math.imul(state ^ (state >>> 16), 0x85ebca6b)
    const hash = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35)
    return ((hash ^ (hash >>> 16)) >>> 0) % bound
  }
}
