/** Prepares everything about a message that the decoder and the encoder need. */
import { connectType } from '../../../values/connect-types.ts'
import {
  type DataField,
  type DataType,
  type DataValue,
  isLogical,
  type StructType,
  setOwn,
} from '../../../values/data-type.ts'
import { hasPresence, isDelimited, isOpenEnum, isPacked, isRequired } from '../schema/features.ts'
import {
  type Declaration,
  defaultJsonName,
  type Enum,
  type Field,
  fullName,
  type Message,
  mapEntryOf,
  optionValue,
  textOf,
} from '../schema/model.ts'
import type { Pool } from '../schema/pool.ts'
import type { OptionNormalizer } from '../schema/print-text.ts'
import { type EncodeNamed, messageNormalizer } from './canonical-json.ts'
import type { Conversion } from './conversion.ts'
import { fieldParameter } from './decimal-conversions.ts'
import { enumScalar, SCALARS, type Scalar } from './scalars.ts'
import { conversionOf } from './well-known.ts'
import { LENGTH_DELIMITED, START_GROUP } from './wire-reader.ts'

export interface FieldPlan {
  /** An extension has its full name in square brackets. */
  readonly name: string
  readonly number: number
  readonly shape: 'single' | 'list' | 'map'
  /** The wire type of one value. */
  readonly wireType: number
  /** Exactly one of `scalar` and `message` is set. The message of a map is its entry. */
  readonly scalar: Scalar | null
  readonly message: MessagePlan | null
  readonly conversion: Conversion | null
  readonly oneof: Declaration | null
  readonly hasPresence: boolean
  readonly isRequired: boolean
  readonly isPacked: boolean
  readonly isClosedEnum: boolean
}

export interface MessagePlan {
  readonly type: StructType & Pick<DataType, 'normalizeInput'> & { readonly fields: DataField[] }
  /** In the order of their numbers, in which they are written. */
  readonly fields: FieldPlan[]
  /** Sparse. */
  readonly byNumber: (FieldPlan | undefined)[]
  readonly names: Set<string>
  readonly isMapEntry: boolean
  /** The fields that need work after the last tag: messages, lists, maps and required fields. Empty in a map entry. */
  readonly deferred: FieldPlan[]
  /** The value of each absent field; null for lists and maps. */
  template: Record<string, DataValue>
}

export class Planner {
  readonly #pool: Pool
  readonly #normalizer: OptionNormalizer
  readonly #encodeNamed: EncodeNamed
  readonly #plans = new Map<Message, MessagePlan>()
  readonly #enums = new Map<Enum, Scalar>()
  /** A work list in place of recursion, because a chain of messages may be longer than the stack allows. */
  readonly #unfinished: Message[] = []

  constructor(pool: Pool, normalizer: OptionNormalizer, encodeNamed: EncodeNamed) {
    this.#encodeNamed = encodeNamed
    this.#pool = pool
    this.#normalizer = normalizer
  }

  plan(message: Message): MessagePlan {
    const plan = this.#reserve(message)
    while (this.#unfinished.length > 0) this.#fill(this.#unfinished.pop()!)
    return plan
  }

  #reserve(message: Message): MessagePlan {
    return this.#plans.getOrInsertComputed(message, () => {
      this.#unfinished.push(message)
      const name = fullName(message)
      const normalizeInput = messageNormalizer(name, this.#encodeNamed)
      return {
        type: { kind: 'struct', fields: [], name, matchNames: [name], keepsUnknown: true, normalizeInput },
        fields: [],
        byNumber: [],
        names: new Set(),
        isMapEntry: message.isMapEntry,
        deferred: [],
        template: {},
      }
    })
  }

  #fill(message: Message): void {
    const plan = this.#plans.get(message)!
    const extensions = new Set(this.#pool.extensionsOf(message).values())
    const template: Record<string, DataValue> = {}
    for (const field of [...message.fields, ...extensions]) {
      if (plan.byNumber[field.number] !== undefined) continue
      const each = this.#field(field, extensions.has(field))
      plan.fields.push(each)
      plan.byNumber[each.number] = each
      plan.names.add(each.name)
      plan.type.fields.push(this.#dataField(field, each, extensions.has(field)))
      const isDeferred = each.shape !== 'single' || each.message !== null || each.isRequired
      if (isDeferred && !message.isMapEntry) plan.deferred.push(each)
      setOwn(template, each.name, each.shape === 'single' && !each.hasPresence ? each.scalar!.zero : null)
    }
    plan.fields.sort((a, b) => a.number - b.number)
    // The copy has fast properties, which V8 clones much faster than those that were added one by one.
    plan.template = { ...template }
  }

  #field(field: Field, isExtension: boolean): FieldPlan {
    const { target } = field
    const isMessage = target?.kind === 'message'
    const scalar = isMessage
      ? null
      : target === null
        ? this.#scalar(field)
        : this.#enums.getOrInsertComputed(target, enumScalar)
    const shape = mapEntryOf(field) !== null ? 'map' : field.label === 'repeated' ? 'list' : 'single'
    const wireType = scalar?.wireType ?? (isDelimited(field) ? START_GROUP : LENGTH_DELIMITED)
    const isInEntry = !isExtension && field.parent!.isMapEntry
    return {
      name: isExtension ? `[${fullName(field)}]` : field.name,
      number: field.number,
      shape,
      wireType,
      scalar,
      message: isMessage ? this.#reserve(target) : null,
      conversion: isMessage ? conversionOf(target, () => this.#normalizer.fieldOptions(field)) : null,
      oneof: field.oneof,
      hasPresence: isInEntry ? isMessage : isExtension || hasPresence(field),
      isRequired: shape === 'single' && !isInEntry && isRequired(field),
      isPacked: shape === 'list' && scalar !== null && wireType !== LENGTH_DELIMITED && isPacked(field),
      isClosedEnum: target?.kind === 'enum' && !isOpenEnum(target),
    }
  }

  /** A field's options may name a logical type of Kafka Connect. */
  #scalar(field: Field): Scalar {
    const scalar = SCALARS.get(field.typeName)!
    if (field.options.length === 0) return scalar
    const options = this.#normalizer.fieldOptions(field)
    const logical = connectType(fieldParameter(options, 'connect.name'), (key) => fieldParameter(options, key))
    if (logical?.base.kind !== scalar.type.kind) return scalar
    const { type, fromBase, toBase } = logical
    return {
      ...scalar,
      type,
      zero: fromBase(scalar.zero as never),
      read: (reader) => fromBase(scalar.read(reader) as never),
      write: (writer, value) => scalar.write(writer, toBase(value)),
    }
  }

  #dataField(field: Field, plan: FieldPlan, isExtension: boolean): DataField {
    const { name, number, shape, scalar, wireType } = plan
    const zero = shape === 'list' ? [] : shape === 'map' ? {} : plan.hasPresence ? null : scalar!.zero
    return {
      name,
      type: this.#dataType(field, plan),
      tag: `${number}:${scalar === null ? 'message' : wireType}`,
      inputName: isExtension ? name : (textOf(optionValue(field.options, 'json_name')) ?? defaultJsonName(name)),
      defaultValue: () => zero,
    }
  }

  #dataType(field: Field, plan: FieldPlan): DataType {
    if (plan.shape === 'map')
      return { kind: 'map', value: valueType(this.#field(mapEntryOf(field)!.fields[1]!, false)) }
    return plan.shape === 'list' ? { kind: 'list', element: valueType(plan) } : valueType(plan)
  }
}

function valueType({ conversion, scalar, message }: FieldPlan): DataType {
  if (conversion === null) return (scalar ?? message!).type
  const { type } = conversion
  const isWrapper = message!.type.name!.endsWith('Value')
  return isLogical(type) && type.kind !== 'json' && !isWrapper ? { ...type, underlying: message!.type } : type
}
