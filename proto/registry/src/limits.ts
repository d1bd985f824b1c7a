/** Limits on schemas and on the values that they describe. docs/schemas.md lists them. */

/** Maximum size of a schema's text, in bytes. */
export const SCHEMA_BYTES_MAX: number = 1024 * 1024
/** Maximum size of a schema together with all the schemas that it references. */
export const SOURCE_BYTES_MAX: number = 4 * 1024 * 1024
/** Maximum number of schemas that one schema references, directly or indirectly. */
export const DEPENDENCY_COUNT_MAX = 1000
/** Maximum nesting of brackets and braces in a schema's text. */
export const SCHEMA_DEPTH_MAX = 200
/** Maximum nesting of structs, lists and maps in a value. */
export const VALUE_DEPTH_MAX = 200
/** Maximum length of a subject's name. It leaves space for the longest topic name and a record name. */
export const SUBJECT_CHARS_MAX = 512
/** Maximum number of versions of a subject, including soft-deleted ones. */
export const VERSION_COUNT_MAX = 10_000
/** Maximum size of a schema's references and metadata, as JSON. */
export const ATTRIBUTE_BYTES_MAX: number = 256 * 1024
