/** `@stratalog/registry/client`: the registry client. It loads no schema format. */
export { httpStatusOfCode, REGISTRY_CODES, registryCodeOf } from '../registry-error.ts'
export type {
  CompatibilityLevel,
  RegistryMode,
  SchemaDefinition,
  SchemaKey,
  SchemaReference,
  SchemaType,
  SubjectVersion,
} from '../schema-types.ts'
export { subjectOf } from '../subjects.ts'
export { connectSchemaRegistry, connectWithTls, type SchemaRegistryOptions } from './http-registry.ts'
export {
  type CompatibilityReport,
  type NewSchema,
  type RegistryOptions,
  type SchemaConfig,
  SchemaRegistryClient,
} from './registry-client.ts'
export { retryRequest } from './retry-request.ts'
export type { RegistryCallOptions, RegistryTransport } from './transport.ts'
