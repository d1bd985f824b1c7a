/** `@stratalog/registry`: schema formats, the wire format of records with a schema id, and the values that they hold. */
export { parseDate, parseTime, parseTimestamp } from '@stratalog/proto/time-text'
export { checkLimits, checkSchemaSize } from './formats/check-limits.ts'
export { ConnectEnvelopes } from './formats/connect/index.ts'
export { invalidSchema, type ParsedSchema, type ParseSchema, type PayloadCodec } from './formats/format.ts'
export { loadFormat, parseSchema } from './formats/load-format.ts'
export { ATTRIBUTE_BYTES_MAX, SCHEMA_BYTES_MAX, SUBJECT_CHARS_MAX, VERSION_COUNT_MAX } from './limits.ts'
export { BoundedSchemaMap } from './records/bounded-schema-map.ts'
export { RecordSchema } from './records/record-schema.ts'
export { type LoadedSchemas, type MissingSchema, SchemaCache } from './records/schema-cache.ts'
export { UnknownIdLimit } from './records/unknown-id-limit.ts'
export {
  idHeaderOf,
  readFrame,
  SCHEMA_ID_HEADERS,
  schemaKeyOf,
  schemaPrefix,
  type WireHeaders,
} from './records/wire-format.ts'
export { REGISTRY_CODES, registryCodeOf, registryError } from './registry-error.ts'
export {
  COMPATIBILITY_LEVELS,
  type CompatibilityLevel,
  REGISTRY_MODES,
  type RegistryMode,
  SCHEMA_TYPES,
  type SchemaDefinition,
  type SchemaKey,
  type SchemaMetadata,
  type SchemaReference,
  type SchemaResolver,
  type SchemaSource,
  type SchemaType,
  type SubjectVersion,
} from './schema-types.ts'
export { type RecordPart, subjectOf, topicOfSubject } from './subjects.ts'
export {
  containsType,
  type DataField,
  type DataObject,
  type DataType,
  type DataValue,
  type FractionDigits,
  getOwn,
  isLogical,
  membersOf,
  type StructType,
  scaleOf,
  setOwn,
  UNKNOWN_FIELDS,
  UnderlyingValue,
} from './values/data-type.ts'
export { bytesOfInteger, integerOfBytes, parseDecimal } from './values/decimal-text.ts'
export { fromInput } from './values/from-input.ts'
export { type JsonStyle, TYPE_FIELD, toJsonText } from './values/to-json.ts'
export { toNative } from './values/to-native.ts'
export { ValueError } from './values/value-error.ts'
