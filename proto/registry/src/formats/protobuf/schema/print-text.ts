/** Writes a linked file as .proto text, in the layout in which Confluent Schema Registry returns it. */
import { isOpenEnum } from './features.ts'
import { quote } from './literals.ts'
import {
  type Declaration,
  ENUM_NUMBER_MAX,
  type Enum,
  type Extend,
  FIELD_NUMBER_MAX,
  type Field,
  fullName,
  IMPORT_MODIFIERS,
  isEdition,
  type Message,
  type MethodArgument,
  mapEntryName,
  mapEntryOf,
  type NamedType,
  type NumberRange,
  type Option,
  type OptionsKind,
  type ProtoFile,
  type Reserved,
  type Scope,
  type Service,
  scopeName,
} from './model.ts'
import { TextBuilder } from './text-builder.ts'

/** Brings options into their normal form. `scope` is the full name from which their names are resolved. */
export interface OptionNormalizer {
  options(options: readonly Option[], kind: OptionsKind, scope: string): readonly Option[]
  fieldOptions(field: Field): readonly Option[]
}

/** With a normalizer, the text also has fully qualified names, and is sorted wherever order has no meaning. */
export function printText(file: ProtoFile, normalizer: OptionNormalizer | null): string {
  return new Printer(file, normalizer).print()
}

class Printer {
  readonly #out = new TextBuilder()
  readonly #file: ProtoFile
  readonly #normalizer: OptionNormalizer | null
  /** The map entries that are written as `map<K, V>`. */
  readonly #impliedEntries = new Set<Message>()
  /** The length of the text after the last opening brace of a message. */
  #bodyStart = 0

  constructor(file: ProtoFile, normalizer: OptionNormalizer | null) {
    this.#file = file
    this.#normalizer = normalizer
  }

  print(): string {
    const file = this.#file
    const out = this.#out
    if (file.syntax !== null && (this.#normalizer === null || file.syntax !== 'proto2')) {
      out.line(`${isEdition(file) ? 'edition' : 'syntax'} = "${file.syntax}";`)
    }
    if (file.package !== '') out.line(`package ${file.package};`)
    this.#section(this.#importLines(), (line) => out.line(line))
    this.#section(this.#options(file.options, 'File', null), (option) => out.optionStatements([option]))
    this.#types(file, [])
    this.#section(this.#extends(file), (extend) => this.#extend(extend))
    this.#section(file.services, (service) => this.#service(service))
    return out.text === '' ? '' : `${out.text}\n`
  }

  /** Writes items after an empty line. */
  #section<Item>(items: readonly Item[], write: (item: Item) => void): void {
    if (items.length > 0 && this.#out.text.length !== this.#bodyStart) this.#out.append('\n')
    for (const item of items) write(item)
  }

  #sorted<Item>(items: readonly Item[], compare: (a: Item, b: Item) => number): readonly Item[] {
    return this.#normalizer === null ? items : items.toSorted(compare)
  }

  #options(options: readonly Option[], kind: OptionsKind, scope: Message | null): readonly Option[] {
    return this.#normalizer?.options(options, kind, scopeName(this.#file, scope)) ?? options
  }

  #typeName({ typeName, target }: { typeName: string; target: NamedType | null }): string {
    return this.#normalizer === null || target === null ? typeName : `.${fullName(target)}`
  }

  #importLines(): string[] {
    return IMPORT_MODIFIERS.flatMap((modifier) => {
      const paths = this.#file.imports.filter((each) => each.modifier === modifier).map(({ path }) => path)
      const ordered = this.#normalizer === null ? paths : [...new Set(paths)].sort()
      return ordered.map((path) => `import ${modifier && `${modifier} `}${quote(Buffer.from(path))};`)
    })
  }

  /** A group outside a oneof is written among the messages, so that the message indexes do not change. */
  #types(scope: Scope, fields: readonly Field[]): void {
    const extensions = new Set(scope.extends.flatMap((extend) => extend.fields))
    const groups = new Map([...fields, ...extensions].filter((each) => each.isGroup).map((each) => [each.target, each]))
    const messages = scope.messages.filter((message) => {
      const group = groups.get(message)
      return group === undefined ? !this.#impliedEntries.has(message) : group.oneof === null && !extensions.has(group)
    })
    this.#section<NamedType>([...messages, ...scope.enums], (type) => {
      const group = groups.get(type)
      if (group !== undefined) return this.#field(group)
      this.#out.line(`${type.visibility === null ? '' : `${type.visibility} `}${type.kind} ${type.name}`)
      return type.kind === 'message' ? this.#messageBody(type) : this.#enumBody(type)
    })
  }

  /** An entry that precedes a declared message stays explicit, because it counts in that message's index. */
  #findImpliedEntries(message: Message): void {
    const lastDeclared = this.#normalizer === null ? message.messages.findLastIndex((each) => !each.isMapEntry) : -1
    const candidates = new Set(message.messages.slice(lastDeclared + 1))
    for (const field of message.fields) {
      const entry = mapEntryOf(field)
      if (entry?.name === mapEntryName(field.name) && candidates.has(entry)) this.#impliedEntries.add(entry)
    }
  }

  #messageBody(message: Message): void {
    const out = this.#out
    this.#findImpliedEntries(message)
    const members = new Map<Declaration | null, Field[]>([null, ...message.oneofs].map((oneof) => [oneof, []]))
    for (const field of this.#sorted(message.fields, byNumber)) members.get(field.oneof)!.push(field)
    const firstNumber = (oneof: Declaration): number => members.get(oneof)![0]?.number ?? 0
    const oneofs = this.#sorted(message.oneofs, (a, b) => firstNumber(a) - firstNumber(b))
    const plainFields = members.get(null)!.filter((field) => !field.isGroup)
    out.bracket(' {', '}', () => {
      this.#bodyStart = out.text.length
      this.#reserved(message.reserved, FIELD_NUMBER_MAX)
      this.#section(this.#options(message.options, 'Message', message), (option) => out.optionStatements([option]))
      this.#section(plainFields, (field) => this.#field(field))
      this.#section(oneofs, (oneof) => {
        out.line(`oneof ${oneof.name}`)
        out.bracket(' {', '}', () => {
          this.#bodyStart = out.text.length
          out.optionStatements(this.#options(oneof.options, 'Oneof', message))
          this.#section(members.get(oneof)!, (field) => this.#field(field))
        })
      })
      this.#extensionRanges(message)
      this.#section(this.#extends(message), (extend) => this.#extend(extend))
      this.#types(message, message.fields)
    })
  }

  #field(field: Field): void {
    const out = this.#out
    const entry = mapEntryOf(field)
    const label = field.label === null ? '' : `${field.label} `
    if (entry !== null && this.#impliedEntries.has(entry)) {
      out.line(`map<${entry.fields.map((each) => this.#typeName(each)).join(', ')}> ${field.name}`)
    } else {
      out.line(label + (field.isGroup ? `group ${field.target!.name}` : `${this.#typeName(field)} ${field.name}`))
    }
    out.append(` = ${field.number}`)
    const rank = ({ path }: Option): number => ['default', 'json_name'].indexOf(path[0]!)
    out.optionList(this.#normalizer?.fieldOptions(field) ?? field.options.toSorted((a, b) => rank(a) - rank(b)))
    if (field.isGroup) this.#messageBody(field.target as Message)
    else out.append(';')
  }

  #reserved(statements: readonly Reserved[], max: number): void {
    const items = statements.flat()
    const ranges = items.filter((item) => typeof item !== 'string').sort((a, b) => a.first - b.first)
    const names = items.filter((item) => typeof item === 'string').sort()
    const itemText = (item: NumberRange | string): string => {
      if (typeof item !== 'string') return rangeText(item, max)
      return isEdition(this.#file) && /^[A-Za-z_]\w*$/.test(item) ? item : quote(Buffer.from(item))
    }
    for (const statement of this.#normalizer === null ? statements : [...ranges, ...names].map((item) => [item])) {
      this.#out.line(`reserved ${statement.map(itemText).join(', ')};`)
    }
  }

  #extensionRanges(message: Message): void {
    const singles = message.extensionRanges
      .flatMap(({ ranges, options }) => ranges.map((range) => ({ ranges: [range], options })))
      .sort((a, b) => a.ranges[0]!.first - b.ranges[0]!.first)
    this.#section(this.#normalizer === null ? message.extensionRanges : singles, ({ ranges, options }) => {
      this.#out.line(`extensions ${ranges.map((range) => rangeText(range, FIELD_NUMBER_MAX)).join(', ')}`)
      this.#out.optionList(this.#options(options, 'ExtensionRange', message))
      this.#out.append(';')
    })
  }

  /** The normal form has one block for each extended message. */
  #extends(scope: Scope): readonly Extend[] {
    if (this.#normalizer === null) return scope.extends
    const byTarget = Map.groupBy(scope.extends, ({ target }) => target)
    return Array.from(byTarget.values(), (all) => ({ ...all[0]!, fields: all.flatMap(({ fields }) => fields) }))
  }

  #extend(extend: Extend): void {
    this.#out.line(`extend ${this.#typeName(extend)}`)
    this.#out.bracket(' {', '}', () => {
      for (const field of this.#sorted(extend.fields, byNumber)) this.#field(field)
    })
  }

  #enumBody(type: Enum): void {
    const out = this.#out
    // An open enum must start with 0, even if it has negative values.
    const rank = (number: number): number => (number === 0 && isOpenEnum(type) ? -Number.MAX_VALUE : number)
    const values = this.#sorted(type.values, (a, b) => rank(a.number) - rank(b.number) || (a.name < b.name ? -1 : 1))
    out.bracket(' {', '}', () => {
      this.#reserved(type.reserved, ENUM_NUMBER_MAX)
      out.optionStatements(this.#options(type.options, 'Enum', type.parent))
      for (const { name, number, options } of values) {
        out.line(`${name} = ${number}`)
        out.optionList(this.#options(options, 'EnumValue', type.parent))
        out.append(';')
      }
    })
  }

  #service(service: Service): void {
    const out = this.#out
    const argument = (each: MethodArgument): string => `(${each.isStream ? 'stream ' : ''}${this.#typeName(each)})`
    out.line(`service ${service.name}`)
    out.bracket(' {', '}', () => {
      this.#bodyStart = out.text.length
      out.optionStatements(this.#options(service.options, 'Service', null))
      this.#section(service.methods, ({ name, request, response, options }) => {
        out.line(`rpc ${name} ${argument(request)} returns ${argument(response)}`)
        if (options.length > 0)
          out.bracket(' {', '}', () => out.optionStatements(this.#options(options, 'Method', null)))
        out.append(';')
      })
    })
  }
}

function byNumber(a: Field, b: Field): number {
  return a.number - b.number
}

function rangeText({ first, last }: NumberRange, max: number): string {
  return first === last ? String(first) : `${first} to ${last === max ? 'max' : last}`
}
