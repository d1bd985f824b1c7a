/**
 * Fills the field columns of a row from a JSON object or a decoded value, and collects the fields that do not fully fit.
 *
 * The fields that become columns are either *chosen* by the user or *inferred* from a sample of the records.
 */
import type { JsonMember } from '@stratalog/proto'
import { ownField, parseVerbatim, rawNumberText } from '@stratalog/proto/exact-json'
import type { JsonOutline } from '@stratalog/proto/json-outline'
import { isMissingNumber } from '@stratalog/proto/json-text'
import { type DataObject, getOwn, type StructType, toJsonText, UNKNOWN_FIELDS } from '@stratalog/registry'
import { ConversionReport, type Convert } from '../columnar/conversion.ts'
import { jsonConverter } from '../columnar/convert-json.ts'
import type { FindingsCollector } from '../columnar/findings.ts'
import { type FieldRole, ROLE_FIELDS } from '../columnar/table-type.ts'
import type { SchemaVersions } from '../schemas/data-path.ts'
import { type DecodedPart, typeNameOf } from '../schemas/decoded-part.ts'
import type { Column, OutputSchema } from './columns.ts'
import { duplicateMembers } from './duplicate-members.ts'
import { type Cell, describeMismatch, fieldCell } from './field-cell.ts'
import { fieldReader } from './field-path.ts'
import { fitsNanoseconds, fractionDigitCountOf, type Instant, truncateInstant } from './instant.ts'
import type { MisfitLog, MisfitReason } from './misfits.ts'
import { isNumeric } from './schema-inference.ts'
import { isPath, mapSchema, type SchemaMapping } from './schema-mapping.ts'

type JsonObject = Readonly<Record<string, unknown>>

interface FieldColumn {
  readonly column: Column
  /** The column's index in the row. */
  readonly index: number
  /** Whether the user has given its type, and so accepts that other values are only in `_rest`. */
  readonly isDeclared: boolean
  readonly takesText: boolean
  /** The name or path of its field. */
  readonly name: string
  readonly readJson: (object: JsonObject) => unknown
  /** Null unless the column has a `dataType`. */
  readonly convertJson: Convert | null
  /** Set if it describes the record's schema. A chosen field does so unless the record has one of its name. */
  readonly role: FieldRole | undefined
  readonly nameBytes: Buffer
  /** The values whose text is their cell. */
  readonly copies: 'strings' | 'containers' | 'both' | null
  /** Whether nothing reads its cells. */
  readonly isUnused: boolean
  /** The index of its member in the current outline; -1 if there is none. */
  member: number
}

const ROLES = new Map(Object.values(ROLE_FIELDS).map(({ name, role }) => [name, role!]))

export class FieldShaper {
  /** The JSON texts of the last record's fields that did not fully fit, by name. A duplicated field has several. */
  readonly overflow: Map<string, readonly string[]> = new Map()
  /** Chosen fields that no record has had so far. */
  readonly absentFields: Set<string>
  /** Describes the first value of the last record that an inferred type has turned into null, rounded or made text. */
  loss: (() => string) | null = null
  readonly #row: Cell[]
  readonly #misfits: MisfitLog
  readonly #isChosen: boolean
  readonly #omitsNulls: boolean
  readonly #fields: readonly FieldColumn[]
  readonly #fieldNames: ReadonlySet<string>
  /** The fields by name, and by their position in the last outline. Null if some need a parsed object. */
  readonly #byMember: { readonly names: Map<string, FieldColumn>; readonly last: (FieldColumn | undefined)[] } | null
  readonly #roleFields: readonly FieldColumn[]
  /** Whether a column holds a nested field. */
  readonly #hasPaths: boolean
  readonly #mappings = new WeakMap<StructType, SchemaMapping>()
  readonly #report: ConversionReport
  #offset = 0
  #describeOverflow: () => string = () => ''

  /** @param columns the last columns of `row`. */
  constructor(
    columns: readonly Column[],
    schema: OutputSchema,
    row: Cell[],
    misfits: MisfitLog,
    findings?: FindingsCollector,
  ) {
    this.#report = new ConversionReport(findings)
    const { chosen: isChosen = false, omitsNulls = false } = schema
    this.#omitsNulls = omitsNulls
    this.#row = row
    this.#misfits = misfits
    this.#isChosen = isChosen
    this.#fields = columns.map((column, position) => {
      const name = column.field ?? column.name
      const isDeclared = !(column.isInferred ?? (!isChosen || column.type === 'auto'))
      return {
        column,
        index: row.length - columns.length + position,
        isDeclared,
        takesText: schema.isText === true && !isDeclared,
        name,
        readJson: jsonReader(column, name, isChosen),
        role: isChosen ? ROLES.get(name) : column.role,
        convertJson: column.dataType === undefined ? null : jsonConverter(column.dataType, name),
        nameBytes: Buffer.from(name),
        copies: copiedValuesOf(column),
        isUnused: schema.usedColumns?.includes(column.name.toLowerCase()) === false,
        member: -1,
      }
    })
    this.#roleFields = this.#fields.filter(({ role }) => role !== undefined)
    this.#hasPaths = this.#fields.some(({ column, name }) => name.includes('.') && isPath(column, isChosen))
    this.#fieldNames = new Set(this.#fields.flatMap(({ column, name }) => (column.role === undefined ? name : [])))
    const plain = this.#fields.filter(({ column }) => column.role === undefined)
    const names = new Map(plain.map((field) => [field.name, field]))
    const needsObject = this.#hasPaths || names.size < plain.length
    this.#byMember = needsObject ? null : { names, last: [] }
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
    this.#begin(offset, null)
    let presentCount = 0
    for (const field of this.#fields) {
      const value = field.readJson(object)
      if (value !== undefined) {
        presentCount++
        if (this.absentFields.size > 0) this.absentFields.delete(field.name)
      }
      this.#storeParsed(field, value)
    }
    const names = this.#isChosen ? [] : Object.keys(object)
    if (names.length !== presentCount || this.#hasPaths) {
      for (const name of names) {
        if (this.#fieldNames.has(name) || (this.#omitsNulls && object[name] === null)) continue
        this.#addUnknown(name, JSON.stringify(object[name]))
      }
    }
    const duplicates = duplicateMembers(bytes, object)
    if (duplicates !== null) this.#addRepeated(duplicates)
  }

  /** Like {@link shapeJson}, without parsing the object. Returns false, and does nothing, if that is needed. */
  shapeOutline(outline: JsonOutline, offset: number): boolean {
    if (this.#byMember === null || !outline.isPlainObject) return false
    const { names, last } = this.#byMember
    for (const field of this.#fields) field.member = -1
    for (let member = 0; member < outline.memberCount; member++) {
      let field = last[member]
      if (field === undefined || !outline.hasName(member, field.nameBytes)) field = names.get(outline.nameAt(member))
      last[member] = field
      if (field !== undefined) field.member = member
      else if (!this.#isChosen && !(this.#omitsNulls && outline.isNullAt(member))) return false
    }
    this.#begin(offset, null)
    for (const field of this.#fields) {
      const { member, copies, index } = field
      if (member >= 0 && this.absentFields.size > 0) this.absentFields.delete(field.name)
      this.#row[index] = null
      if (member < 0 || field.isUnused) continue
      if (copies === 'strings' || copies === 'both') this.#row[index] = outline.plainStringAt(member)
      if (copies === 'containers' || copies === 'both') this.#row[index] ??= outline.compactContainerAt(member)
      if (this.#row[index] === null) this.#storeParsed(field, outline.valueAt(member))
    }
    return true
  }

  shapeDecoded(type: StructType, struct: DataObject, offset: number, versions: SchemaVersions): void {
    this.#begin(offset, versions.schemaId)
    const { sources, fieldsWithoutColumn } = this.#mappings.get(type) ?? this.#createMapping(type, versions)
    for (let position = 0; position < sources.length; position++) {
      const field = this.#fields[position]!
      const source = sources[position]!
      const value = field.isUnused ? null : source?.read(struct)
      if (value !== undefined && this.absentFields.size > 0) this.absentFields.delete(field.name)
      if (value === undefined || value === null) this.#row[field.index] = null
      else if (source.convert === null) this.#storeJson(field, parseVerbatim(toJsonText(source.type, value, 'plain')))
      else if (!this.#storeConverted(field, source.convert, value)) {
        this.#addLoss(field, value, toJsonText(source.type, value, 'plain'))
      }
    }
    for (const field of fieldsWithoutColumn) {
      const value = getOwn(struct, field.name) ?? null
      if (value === null) continue
      const detail = field === UNKNOWN_FIELDS ? 'the schema lacks fields that the message has' : undefined
      this.#addUnknown(field.name, toJsonText(field.type, value, 'plain'), detail)
    }
  }

  /** Fills the columns that name the type and the schema of a decoded value, after its fields. */
  shapeRoles(decoded: DecodedPart): void {
    const key = decoded.registered?.key
    for (const field of this.#roleFields) {
      if (this.#row[field.index] !== null) continue
      const isKey = typeof key === (field.role === 'schema-id' ? 'number' : 'string')
      const value = field.role === 'type' ? typeNameOf(decoded) : isKey ? key! : null
      if (value === null) continue
      if (this.absentFields.size > 0) this.absentFields.delete(field.name)
      this.#row[field.index] = field.column.type === 'auto' ? value : (fieldCell(field.column.type, value) ?? null)
    }
  }

  #begin(offset: number, schemaId: number | null): void {
    this.#offset = offset
    this.loss = null
    this.#report.beginRow(schemaId)
    if (this.overflow.size > 0) this.overflow.clear()
  }

  #createMapping(type: StructType, versions: SchemaVersions): SchemaMapping {
    const columns = this.#fields.map(({ column }) => column)
    this.#mappings.set(type, mapSchema(type, columns, this.#isChosen, versions))
    return this.#mappings.get(type)!
  }

  #storeParsed(field: FieldColumn, value: unknown): void {
    if (value === undefined || value === null) this.#row[field.index] = null
    else if (field.convertJson === null) this.#storeJson(field, value)
    else if (!this.#storeConverted(field, field.convertJson, value)) this.#addLoss(field, value, JSON.stringify(value))
  }

  #storeJson(field: FieldColumn, value: unknown): void {
    const { column, index, isDeclared } = field
    const exactCell =
      fieldCell(column.type, value, column.unit) ?? (field.takesText ? fieldCell('string', value) : undefined)
    const cell = exactCell === undefined ? nearestDouble(column, value) : withPrecision(column, exactCell)
    this.#row[index] = cell ?? null
    if (cell !== undefined && cell === exactCell) {
      if (column.isUndecided && isNumber(value))
        this.#addMisfit(field, 'type', value, () => describeMismatch(column, value))
      return
    }
    // A declared double rounds fractions.
    if (cell !== undefined && column.type === 'double' && isDeclared && !/^-?\d+$/.test(JSON.stringify(value))) return
    this.#addMisfit(field, cell === undefined ? 'type' : 'precision', value, () => describeMismatch(column, value))
  }

  #addMisfit(
    { column, name, isDeclared }: FieldColumn,
    reason: MisfitReason,
    value: unknown,
    detail: () => string,
    text = JSON.stringify(value),
  ): void {
    const isPlaceholder =
      typeof value === 'string' && isNumeric(column.dataType?.kind ?? column.type) && isMissingNumber(value)
    const describe = (): string => `field ${column.dataType === undefined ? `${name} is ` : ''}${detail()}`
    this.#misfits.add(isPlaceholder ? 'placeholder' : reason, name, this.#offset, detail)
    this.#addOverflow(name, [text], describe)
    if (!isDeclared && !isPlaceholder && reason !== 'no-column') this.loss ??= describe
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
  #addLoss(field: FieldColumn, value: unknown, text: string): void {
    const { reason, detail } = this.#report.loss!
    this.#addMisfit(field, reason, value, () => detail, text)
  }

  #addUnknown(
    name: string,
    text: string,
    detail = 'it was not in the sample from which the columns were inferred',
  ): void {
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

function copiedValuesOf({ type, dataType }: Column): FieldColumn['copies'] {
  if ((dataType?.kind ?? type) === 'json') return 'containers'
  if (dataType === undefined) return type === 'string' ? 'both' : null
  return dataType.kind === 'string' && (dataType.renamedSymbols ?? dataType.timeDigits) === undefined ? 'strings' : null
}

function isNumber(value: unknown): boolean {
  return typeof value === 'number' || rawNumberText(value) !== null
}

function jsonReader(column: Column, name: string, isChosen: boolean): FieldColumn['readJson'] {
  if (column.role !== undefined) return () => undefined
  return isPath(column, isChosen) ? fieldReader(name) : (object) => ownField(object, name)
}

/** Returns undefined unless the column holds doubles, and the value is a number in their range. */
function nearestDouble({ type }: Column, value: unknown): number | undefined {
  const nearest = type === 'double' ? Number(rawNumberText(value) ?? Number.NaN) : Number.NaN
  return Number.isFinite(nearest) ? nearest : undefined
}

/**
 * Applies a timestamp column's precision. Returns the cell unchanged if it fits, a truncated time if it has too many
 * digits, or undefined if it is outside the column's range.
 */
function withPrecision({ precision }: Column, cell: Cell): Cell | undefined {
  if (precision === undefined || cell === null) return cell
  const instant = cell as Instant
  if (precision === 9 && !fitsNanoseconds(instant)) return undefined
  return fractionDigitCountOf(instant) <= precision ? instant : truncateInstant(instant, precision)
}
