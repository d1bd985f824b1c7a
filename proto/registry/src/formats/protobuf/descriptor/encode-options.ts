/** Serializes options as the messages of descriptor.proto and their extensions. */
import protobuf from 'protobufjs'
import { ValueError } from '../../../values/value-error.ts'
import { END_GROUP, LENGTH_DELIMITED, START_GROUP, tagOf } from '../codec/wire-reader.ts'
import { isDelimited } from '../schema/features.ts'
import {
  errorAt,
  type Field,
  fullName,
  itemsOf,
  type Message,
  type Option,
  type OptionsKind,
  type OptionValue,
  type ProtoFile,
} from '../schema/model.ts'
import type { Pool } from '../schema/pool.ts'
import { optionsMessage, scalarOf, writeScalar } from './option-values.ts'
import { toUninterpreted } from './uninterpreted.ts'

export interface OptionContext {
  readonly file: ProtoFile
  readonly pool: Pool
  /** Whether an option that cannot be converted is an error. */
  readonly isStrict: boolean
}

/**
 * An option without a definition is kept as an uninterpreted option, because Confluent Schema Registry accepts it.
 * Errors: INVALID_SCHEMA if the context is strict and a value has the wrong type.
 * @param scope the full name from which the names of extensions are resolved.
 */
export function encodeOptions(
  context: OptionContext,
  options: readonly Option[],
  kind: OptionsKind,
  scope: string,
): Buffer {
  const message = optionsMessage(context.pool, kind)
  const encode = (option: Option): Uint8Array | null => {
    const writer = new OptionWriter(context.pool, scope)
    try {
      return writer.field(message, option.path, option.value) ? writer.output.finish() : null
    } catch (error) {
      if (!(error instanceof ValueError)) throw error
      if (!context.isStrict) return null
      throw errorAt(context.file, 0, `option ${option.path.join('.')} in ${scope || 'the file'}: ${error.message}`)
    }
  }
  const singles = options.flatMap(({ path, value }) => itemsOf(value).map((item) => ({ path, value: item })))
  return Buffer.concat(singles.flatMap((option) => encode(option) ?? encode(toUninterpreted(option)) ?? []))
}

class OptionWriter {
  readonly output = protobuf.Writer.create()
  readonly #pool: Pool
  readonly #scope: string

  constructor(pool: Pool, scope: string) {
    this.#pool = pool
    this.#scope = scope
  }

  /** Returns false if a name has no definition. Errors: ValueError. */
  field(message: Message, [name, ...rest]: readonly string[], value: OptionValue): boolean {
    const field = this.#find(message, name!)
    if (field === undefined) return false
    const { target, number } = field
    return itemsOf(value).every((item) => {
      if (target?.kind !== 'message') {
        if (rest.length > 0) throw new ValueError(`${name} is not a message`)
        writeScalar(this.output.uint32(tagOf(number, scalarOf(field).wireType)), field, item)
        return true
      }
      const isGroup = isDelimited(field)
      this.output.uint32(tagOf(number, isGroup ? START_GROUP : LENGTH_DELIMITED))
      if (!isGroup) this.output.fork()
      const isDefined = rest.length > 0 ? this.field(target, rest, item) : this.#entries(target, item)
      if (isGroup) this.output.uint32(tagOf(number, END_GROUP))
      else this.output.ldelim()
      return isDefined
    })
  }

  #entries(message: Message, value: OptionValue): boolean {
    if (value.kind !== 'message') throw new ValueError(`expected a value of type ${fullName(message)} in braces`)
    return value.entries.every(([key, each]) => this.field(message, [key], each))
  }

  #find(message: Message, name: string): Field | undefined {
    if (/^[([]/.test(name)) return this.#pool.extension(fullName(message), this.#scope, name.slice(1, -1))
    return message.fields.find((field) => field.name === name || (field.isGroup && field.target?.name === name))
  }
}
