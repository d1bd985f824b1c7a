/** `@stratalog/proto/input-values`: reads an application's values for serialization, without silently losing data. */
export { isPlainJson, JsonText, jsonNumberText, plainJsonText, strictJsonText } from './json-text.ts'
export { describeObject, fieldsOf, getterNames, hasToJson, isOpaque, isPlainObject } from './object-fields.ts'
export { ValueError } from './value-error.ts'
