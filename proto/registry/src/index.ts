/** `@stratalog/registry`: schema formats, the wire format of records with a schema id, and the values that they hold. */
export { dateText, parseDate, parseTime, parseTimestamp, timestampText, timeText } from '@stratalog/proto/time-text'
export { checkLimits, checkSchemaSize } from './formats/check-limits.ts'
export { ConnectEnvelopes } from './formats/connect/index.ts'
export {
  invalidSchema,
  type ParsedSchema,
  type ParseOptions,
  type ParseSchema,
  type PayloadCodec,
} from './formats/format.ts'
export { loadFormat, parseSchema } from './formats/load-format.ts'
export * from './limits.ts'
export { BoundedSchemaMap } from './records/bounded-schema-map.ts'
export * from './records/record-schema.ts'
export * from './records/schema-cache.ts'
export { UnknownIdLimit } from './records/unknown-id-limit.ts'
export * from './records/wire-format.ts'
export * from './registry-error.ts'
export * from './schema-types.ts'
export * from './subjects.ts'
export * from './values/data-type.ts'
export * from './values/decimal-text.ts'
export { fromInput } from './values/from-input.ts'
export { toJsonText } from './values/to-json.ts'
export { toNative } from './values/to-native.ts'
export { ValueError } from './values/value-error.ts'
