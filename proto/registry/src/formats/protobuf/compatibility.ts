/** Finds the changes between two Protobuf schemas that Confluent Schema Registry considers incompatible. */
import { isDelimited, isRequired } from './schema/features.ts'
import {
  type Declaration,
  type Field,
  fullName,
  localName,
  type Message,
  mapEntryOf,
  type ProtoFile,
  type Scope,
} from './schema/model.ts'

/** The types in each group can be read as one another. An enum is in the group of int32. */
const SCALAR_GROUPS = [
  ['int32', 'int64', 'uint32', 'uint64', 'bool'],
  ['sint32', 'sint64'],
  ['fixed32', 'sfixed32'],
  ['fixed64', 'sfixed64'],
  ['string', 'bytes'],
  ['float'],
  ['double'],
]

/** Each reason starts with Confluent's name for the kind of change. */
export function incompatibilities(reader: ProtoFile, writer: ProtoFile): string[] {
  return new Comparison().run(reader, writer)
}

class Comparison {
  readonly #reasons: string[] = []
  /** The pairs of messages to compare. It grows while it is processed, which replaces recursion. */
  readonly #pairs: (readonly [reader: Message, writer: Message])[] = []
  readonly #seen = new Map<Message, Set<Message>>()

  run(reader: ProtoFile, writer: ProtoFile): string[] {
    if (reader.package !== writer.package) {
      this.#reasons.push(`PACKAGE_CHANGED: the package is ${contrast(`"${reader.package}"`, `"${writer.package}"`)}`)
    }
    this.#scopes(reader, writer)
    for (const [readerMessage, writerMessage] of this.#pairs) {
      this.#fields(readerMessage, writerMessage)
      this.#oneofs(readerMessage, writerMessage)
      this.#scopes(readerMessage, writerMessage)
    }
    return this.#reasons
  }

  #enqueue(reader: Message, writer: Message): void {
    const seen = this.#seen.get(reader) ?? new Set()
    if (!seen.has(writer)) this.#pairs.push([reader, writer])
    this.#seen.set(reader, seen.add(writer))
  }

  #scopes(reader: Scope, writer: Scope): void {
    const byName = new Map(reader.messages.map((message) => [message.name, message]))
    for (const message of writer.messages.filter((each) => !each.isMapEntry)) {
      const match = byName.get(message.name)
      if (match !== undefined) this.#enqueue(match, message)
      else this.#reasons.push(`MESSAGE_REMOVED: message ${fullName(message)} is missing from the reader's schema`)
    }
  }

  #fields(reader: Message, writer: Message): void {
    const readerFields = byNumber(reader)
    const writerFields = byNumber(writer)
    const readerOneofs = new Set(reader.oneofs.map(({ name }) => name))
    const surviving = new Set(writer.fields.filter(({ number }) => readerFields.has(number)).map(({ oneof }) => oneof))
    for (const field of writer.fields) {
      const { oneof } = field
      const match = readerFields.get(field.number)
      if (match !== undefined) {
        this.#types(match, field, match)
      } else if (isRequired(field)) {
        this.#report('REQUIRED_FIELD_REMOVED', field, "is required, but is missing from the reader's schema")
      } else if (oneof !== null && (readerOneofs.has(oneof.name) || surviving.has(oneof))) {
        this.#report('ONEOF_FIELD_REMOVED', field, `of oneof ${oneof.name} is missing from the reader's schema`)
      }
    }
    for (const field of reader.fields) {
      if (writerFields.has(field.number) || !isRequired(field)) continue
      this.#report('REQUIRED_FIELD_ADDED', field, "is required, but is missing from the writer's schema")
    }
  }

  /** A oneof must not join fields that the writer could set together. */
  #oneofs(reader: Message, writer: Message): void {
    const writerFields = byNumber(writer)
    const joined = new Map<Declaration, Field[]>(reader.oneofs.map((oneof) => [oneof, []]))
    for (const { oneof, number } of reader.fields) {
      const written = writerFields.get(number)
      if (oneof !== null && written !== undefined) joined.get(oneof)!.push(written)
    }
    for (const [{ name }, fields] of joined) {
      if (new Set(fields.map((field) => field.oneof ?? field)).size < 2) continue
      const movedCount = fields.filter((field) => field.oneof === null).length
      const change = movedCount > 1 ? 'MULTIPLE_FIELDS_MOVED_TO_ONEOF' : 'FIELD_MOVED_TO_EXISTING_ONEOF'
      const names = fields.map((field) => field.name).join(', ')
      this.#reasons.push(
        `${change}: oneof ${fullName(reader)}.${name} joins fields that the writer can set together: ${names}`,
      )
    }
  }

  /** @param location the reader's field, or the map of which it is the key or the value. */
  #types(reader: Field, writer: Field, location: Field): void {
    const report = (change: string): void =>
      this.#report(change, location, `is ${contrast(typeText(reader), typeText(writer))}`)
    const kind = kindOf(reader)
    if (kind !== kindOf(writer)) {
      report('FIELD_KIND_CHANGED')
    } else if (kind === 'map') {
      const written = mapEntryOf(writer)!.fields
      for (const [index, part] of mapEntryOf(reader)!.fields.entries()) this.#types(part, written[index]!, location)
    } else if (kind !== 'scalar') {
      if (localName(reader.target!) !== localName(writer.target!)) report('FIELD_NAMED_TYPE_CHANGED')
      else this.#enqueue(reader.target as Message, writer.target as Message)
    } else if (groupOf(reader) !== groupOf(writer)) {
      report('FIELD_SCALAR_KIND_CHANGED')
    } else if (reader.label !== null && writer.label !== null && reader.label !== writer.label) {
      if (!groupOf(reader).includes('string')) report('FIELD_NUMERIC_LABEL_CHANGED')
    }
  }

  #report(change: string, field: Field, detail: string): void {
    this.#reasons.push(`${change}: field ${fullName(field)} (number ${field.number}) ${detail}`)
  }
}

function contrast(reader: string, writer: string): string {
  return `${reader} in the reader's schema, but ${writer} in the writer's`
}

function byNumber(message: Message): Map<number, Field> {
  return new Map(message.fields.map((field) => [field.number, field]))
}

function kindOf(field: Field): 'scalar' | 'map' | 'message' | 'group' {
  if (field.target?.kind !== 'message') return 'scalar'
  if (mapEntryOf(field) !== null) return 'map'
  return isDelimited(field) ? 'group' : 'message'
}

function groupOf({ target, typeName }: Field): readonly string[] {
  return SCALAR_GROUPS.find((group) => group.includes(target === null ? typeName : 'int32'))!
}

function typeText(field: Field): string {
  const entry = mapEntryOf(field)
  if (entry !== null) return `map<${entry.fields.map(typeText).join(', ')}>`
  const label = field.parent?.isMapEntry ? null : field.label
  const name = field.target === null ? field.typeName : fullName(field.target)
  return [label, isDelimited(field) && 'group', name].filter(Boolean).join(' ')
}
