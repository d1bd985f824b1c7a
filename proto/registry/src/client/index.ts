/** `@stratalog/registry/client`: the registry client. It loads no schema format. */
export { httpStatusOfCode, REGISTRY_CODES, registryCodeOf, registryError } from '../registry-error.ts'
export * from '../schema-types.ts'
export { subjectOf } from '../subjects.ts'
export * from './http-registry.ts'
export * from './registry-client.ts'
export { retryRequest } from './retry-request.ts'
export type * from './transport.ts'
