/** `@stratalog/registry/client`: the registry client. It loads no schema format. */
export { httpStatusOfCode, REGISTRY_CODES, registryCodeOf, registryError } from '../registry-error.ts'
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
} from '../schema-types.ts'
export { subjectOf } from '../subjects.ts'
export { connectSchemaRegistry, type RegistryTlsOptions, type SchemaRegistryOptions } from './http-registry.ts'
export {
  type CompatibilityReport,
  type NewSchema,
  type RegistryOptions,
  type SchemaConfig,
  SchemaRegistryClient,
} from './registry-client.ts'
export { retryRequest } from './retry-request.ts'
export type { RegistryCallOptions, RegistryRequest, RegistryTransport } from './transport.ts'
