/** `@stratalog/proto/json-text` (internal): reads JSON text without losing digits. It also runs in browsers. */
export { Decimal } from './decimal.ts'
export { compactJson, indentedJson, keyJson, linesOf } from './layout.ts'
export { isMissingNumber, isMostlyNumeric, isQuotedNumber, MISSING_NUMBER } from './number-text.ts'
export { containerEnd, jsonTokens, memberCount, nextNumber, scalarEnd, stringEnd, stringOf } from './scanner.ts'
