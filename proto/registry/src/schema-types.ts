/** The vocabulary of a schema registry, with the names that the Confluent Schema Registry API uses. */

export const SCHEMA_TYPES = ['AVRO', 'PROTOBUF', 'JSON'] as const
export type SchemaType = (typeof SCHEMA_TYPES)[number]

export const COMPATIBILITY_LEVELS = [
  'NONE',
  'BACKWARD',
  'BACKWARD_TRANSITIVE',
  'FORWARD',
  'FORWARD_TRANSITIVE',
  'FULL',
  'FULL_TRANSITIVE',
] as const
export type CompatibilityLevel = (typeof COMPATIBILITY_LEVELS)[number]

export const REGISTRY_MODES = ['READWRITE', 'READONLY', 'READONLY_OVERRIDE', 'IMPORT'] as const
export type RegistryMode = (typeof REGISTRY_MODES)[number]

/** A dependency of one schema on a version of a subject. */
export interface SchemaReference {
  /** The name by which the schema refers to it: an Avro type name, a Protobuf import path, or a `$ref` URL. */
  readonly name: string
  readonly subject: string
  readonly version: number
}

/** Descriptive data that is stored with a schema. It is part of the schema's identity. */
export type SchemaMetadata = Readonly<Record<string, unknown>>

/** The content of a schema. */
export interface SchemaDefinition {
  readonly schemaType: SchemaType
  /** The schema's text. */
  readonly schema: string
  readonly references: readonly SchemaReference[]
  readonly metadata?: SchemaMetadata | undefined
}

/** A schema that is registered as a version of a subject. */
export interface SubjectVersion extends SchemaDefinition {
  readonly subject: string
  readonly version: number
  readonly id: number
  /** Absent if the registry does not issue GUIDs. */
  readonly guid?: string | undefined
  /** True if the version is soft-deleted. */
  readonly deleted?: boolean | undefined
}

/** A schema together with everything that is needed to parse it. */
export interface SchemaSource {
  readonly schemaType: SchemaType
  readonly schema: string
  /** The schemas that it references, directly or indirectly. Each appears once, after those that it references. */
  readonly dependencies: readonly { readonly name: string; readonly schema: string }[]
}

/** Identifies a schema in a record: a numeric id, or a GUID in lowercase text form. */
export type SchemaKey = number | string

/** Finds the schemas that records name. */
export interface SchemaResolver {
  /** Returns null if the registry has no such schema. */
  resolve(key: SchemaKey, signal?: AbortSignal): Promise<SchemaSource | null>
}
