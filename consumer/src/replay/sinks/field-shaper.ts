/**
 * Fills the field columns of a row from a JSON object or a decoded value, and collects the fields that do not fully fit.
 *
 * The fields that become columns are either *chosen* by the user or *inferred* from a sample of the records.
 */
import type { JsonMember } from '@stratalog/proto'
import { ownField, parseVerbatim } from '@stratalog/proto/exact-json'
import { type DataField, type DataObject, type DataType, getOwn, toJsonText } from '@stratalog/registry'
import { ConversionReport, type Convert } from '../columnar/conversion.ts'
import { jsonConverter } from '../columnar/convert-json.ts'
import { toPlainText, valueConverter } from '../columnar/convert-value.ts'
import { chosenPath, type DataPath, dataPath } from '../schemas/data-path.ts'
import type { Column, OutputSchema } from './columns.ts'
import { duplicateMembers } from './duplicate-members.ts'
import { type Cell, describeMismatch, fieldCell } from './field-cell.ts'
import { fieldReader } from './field-path.ts'
import { fitsNanoseconds, fractionDigitCountOf, type Instant, truncateInstant } from './instant.ts'
import type { MisfitLog } from './misfits.ts'

type JsonObject = Readonly<Record<string, unknown>>

interface FieldColumn {
  readonly column: Column
  /** The column's index in the row. */
  readonly index: number
  /** The name or path of its field. */
  readonly name: string
  readonly readJson: (object: JsonObject) => unknown
  /** Null unless the column has a `dataType`. */
  readonly convertJson: Convert | null
}

/** The mapping of one schema's fields to the columns. */
interface SchemaMapping {
  /** One for each column; null if the schema lacks the field. `convert` is null if the value is converted as JSON. */
  readonly sources: readonly ((DataPath & { readonly convert: Convert | null }) | null)[]
  readonly fieldsWithoutColumn: readonly DataField[]
}

export class FieldShaper {
  /** The JSON texts of the last record's fields that did not fully fit, by name. A duplicated field has several. */
  readonly overflow: Map<string, readonly string[]> = new Map()
  /** Chosen fields that no record has had so far. */
  readonly absentFields: Set<string>
  readonly #row: Cell[]
  readonly #misfits: MisfitLog
  readonly #isChosen: boolean
  readonly #omitsNulls: boolean
  readonly #fields: readonly FieldColumn[]
  readonly #fieldNames: ReadonlySet<string>
  readonly #mappings = new WeakMap<DataType, SchemaMapping>()
  readonly #report = new ConversionReport()
  #offset = 0
  #describeOverflow: () => string = () => ''

  /** @param columns the last columns of `row`. */
  constructor(columns: readonly Column[], schema: OutputSchema, row: Cell[], misfits: MisfitLog) {
    const { chosen: isChosen = false, omitsNulls = false } = schema
    this.#omitsNulls = omitsNulls
    this.#row = row
    this.#misfits = misfits
    this.#isChosen = isChosen
    this.#fields = columns.map((column, position) => {
      const name = column.field ?? column.name
      return {
        column,
        index: row.length - columns.length + position,
        name,
        // Only chosen fields can be paths; inferred fields are always top-level keys.
        readJson: isChosen ? fieldReader(name) : (object) => ownField(object, name),
        convertJson: column.dataType === undefined ? null : jsonConverter(column.dataType, name),
      }
    })
    this.#fieldNames = new Set(this.#fields.map(({ name }) => name))
    this.absentFields = new Set(isChosen ? this.#fieldNames : [])
  }

  /** Describes the first field in `overflow`; null if it is empty. */
  get overflowReason(): string | null {
    return this.overflow.size === 0 ? null : this.#describeOverflow()
  }

  /**
   * Errors: RangeError if the value is nested too deeply.
   * @param bytes the text from which `object` was parsed.
   */
  shapeJson(object: JsonObject, bytes: Buffer, offset: number): void {
    this.#begin(offset)
    let presentCount = 0
    for (const field of this.#fields) {
      const value = field.readJson(object)
      if (value !== undefined) {
        presentCount++
        if (this.absentFields.size > 0) this.absentFields.delete(field.name)
      }
      if (value === undefined || value === null) this.#row[field.index] = null
      else if (field.convertJson === null) this.#storeJson(field, value)
      else if (!this.#storeConverted(field, field.convertJson, value)) this.#addLoss(field, JSON.stringify(value))
    }
    const names = this.#isChosen ? [] : Object.keys(object)
    if (names.length !== presentCount) {
      for (const name of names) {
        if (this.#fieldNames.has(name) || (this.#omitsNulls && object[name] === null)) continue
        this.#addUnknown(name, JSON.stringify(object[name]))
      }
    }
    const duplicates = duplicateMembers(bytes, object)
    if (duplicates !== null) this.#addRepeated(duplicates)
  }

  /** @param type a struct. */
  shapeDecoded(type: DataType, struct: DataObject, offset: number): void {
    this.#begin(offset)
    const { sources, fieldsWithoutColumn } = this.#mappings.get(type) ?? this.#createMapping(type)
    for (let position = 0; position < sources.length; position++) {
      const field = this.#fields[position]!
      const source = sources[position]!
      const value = source?.read(struct)
      if (value !== undefined && this.absentFields.size > 0) this.absentFields.delete(field.name)
      if (value === undefined || value === null) this.#row[field.index] = null
      else if (source.convert === null) this.#storeJson(field, parseVerbatim(toJsonText(source.type, value)))
      else if (!this.#storeConverted(field, source.convert, value)) this.#addLoss(field, toJsonText(source.type, value))
    }
    for (const { name, type: fieldType } of fieldsWithoutColumn) {
      const value = getOwn(struct, name) ?? null
      if (value !== null) this.#addUnknown(name, toJsonText(fieldType, value))
    }
  }

  #begin(offset: number): void {
    this.#offset = offset
    this.#report.beginRow()
    if (this.overflow.size > 0) this.overflow.clear()
  }

  #createMapping(type: DataType): SchemaMapping {
    const sources = this.#fields.map(({ column, name }) => {
      const path = this.#isChosen ? chosenPath(type, name) : dataPath(type, [name])
      return path === null ? null : { ...path, convert: converterOf(path.type, column, name) }
    })
    const fields = 'fields' in type && !this.#isChosen ? type.fields : []
    const mapping = { sources, fieldsWithoutColumn: fields.filter(({ name }) => !this.#fieldNames.has(name)) }
    this.#mappings.set(type, mapping)
    return mapping
  }

  #storeJson({ column, index, name }: FieldColumn, value: unknown): void {
    const fullPrecisionCell = fieldCell(column.type, value)
    const cell = withPrecision(column, fullPrecisionCell)
    this.#row[index] = cell ?? null
    if (cell === undefined || cell !== fullPrecisionCell) this.#addMismatch(column, name, value, cell !== undefined)
  }

  #addMismatch(column: Column, name: string, value: unknown, isTruncated: boolean): void {
    const detail = (): string => describeMismatch(column, value)
    this.#misfits.add(isTruncated ? 'precision' : 'type', name, this.#offset, detail)
    this.#addOverflow(name, [JSON.stringify(value)], () => `field ${name} is ${detail()}`)
  }

  /** Returns whether the cell holds the whole value. */
  #storeConverted(field: FieldColumn, convert: Convert, value: unknown): boolean {
    const report = this.#report
    report.beginValue()
    this.#row[field.index] = convert(value as never, report) as Cell
    if (report.textPath !== null) this.#addText(field.name, report.textPath)
    return report.loss === null
  }

  #addText(name: string, path: string): void {
    this.#misfits.add('text', name, this.#offset, () => `no other column type holds all values of ${path}`)
  }

  /** Records the loss of the last conversion. */
  #addLoss({ name }: FieldColumn, text: string): void {
    const { reason, detail } = this.#report.loss!
    this.#misfits.add(reason, name, this.#offset, () => detail)
    this.#addOverflow(name, [text], () => `field ${detail}`)
  }

  #addUnknown(name: string, text: string): void {
    const detail = 'it was not in the sample from which the columns were inferred'
    this.#misfits.add('no-column', name, this.#offset, () => detail)
    this.#addOverflow(name, [text], () => `field ${name} is not in the schema`)
  }

  #addRepeated(members: readonly JsonMember[]): void {
    const wanted = this.#isChosen ? members.filter(({ name }) => this.#beginsChosenField(name)) : members
    for (const name of new Set(wanted.map((member) => member.name))) {
      this.#misfits.add('repeated', name, this.#offset, () => 'the column holds the last value')
      const texts = wanted.filter((member) => member.name === name).map(({ text }) => text)
      this.#addOverflow(name, texts, () => `field ${name}, or a name inside it, occurs more than once`)
    }
  }

  #addOverflow(name: string, texts: readonly string[], describe: () => string): void {
    if (this.overflow.size === 0) this.#describeOverflow = describe
    this.overflow.set(name, texts)
  }

  /** Whether a top-level key is a chosen field, or begins the path of one. */
  #beginsChosenField(name: string): boolean {
    return this.#fieldNames.has(name) || [...this.#fieldNames].some((field) => field.startsWith(`${name}.`))
  }
}

/** Returns null if the values must be converted by way of their JSON form. */
function converterOf(from: DataType, { type, dataType }: Column, path: string): Convert | null {
  if (dataType !== undefined) return valueConverter(from, dataType, path)
  if (type === 'json') return (value) => toJsonText(from, value)
  return type === 'string' && from.kind !== 'json' ? (value) => toPlainText(from, value) : null
}

/**
 * Applies a timestamp column's precision. Returns the cell unchanged if it fits, a truncated time if it has too many
 * digits, or undefined if it is outside the column's range.
 */
function withPrecision({ precision }: Column, cell: Cell | undefined): Cell | undefined {
  if (precision === undefined || cell === null || cell === undefined) return cell
  const instant = cell as Instant
  if (precision === 9 && !fitsNanoseconds(instant)) return undefined
  return fractionDigitCountOf(instant) <= precision ? instant : truncateInstant(instant, precision)
}
