/**
 * The errors of the Confluent Schema Registry API. Clients of that API branch on a five-digit code, which a
 * StratalogError carries in its metadata as `registryCode`. Its first three digits are the HTTP status.
 */
import { type ErrorName, isStratalogError, StratalogError } from '@stratalog/proto'

export const REGISTRY_CODES = {
  subjectNotFound: 40401,
  versionNotFound: 40402,
  schemaNotFound: 40403,
  subjectSoftDeleted: 40404,
  subjectNotSoftDeleted: 40405,
  versionSoftDeleted: 40406,
  versionNotSoftDeleted: 40407,
  compatibilityNotConfigured: 40408,
  modeNotConfigured: 40409,
  /** The only code that is a bare HTTP status. */
  incompatibleSchema: 409,
  invalidSchema: 42201,
  invalidVersion: 42202,
  invalidCompatibilityLevel: 42203,
  invalidMode: 42204,
  notPermitted: 42205,
  referenceExists: 42206,
  invalidSubject: 42208,
  schemaTooLarge: 42209,
  invalidRuleSet: 42210,
} as const

/** @param code a name in {@link REGISTRY_CODES}, or a code or HTTP status that a registry returned. */
export function registryError(
  code: keyof typeof REGISTRY_CODES | number,
  message: string,
  hint?: string,
): StratalogError {
  const number = typeof code === 'number' ? code : REGISTRY_CODES[code]
  return new StratalogError(errorNameOf(number), message, {
    metadata: { registryCode: String(number) },
    ...(hint && { hint }),
  })
}

/** Returns null for an error that is not specific to the registry. */
export function registryCodeOf(error: unknown): number | null {
  if (!isStratalogError(error)) return null
  const { registryCode } = error.metadata
  if (registryCode !== undefined) return Number(registryCode)
  return error.code === 'INVALID_SCHEMA' ? REGISTRY_CODES.invalidSchema : null
}

export function httpStatusOfCode(code: number): number {
  return code < 1000 ? code : Math.floor(code / 100)
}

function errorNameOf(code: number): ErrorName {
  const status = httpStatusOfCode(code)
  if (code === REGISTRY_CODES.invalidSchema || code === REGISTRY_CODES.schemaTooLarge) return 'INVALID_SCHEMA'
  if (code === REGISTRY_CODES.incompatibleSchema || code === 40901) return 'INCOMPATIBLE_SCHEMA'
  if (code >= REGISTRY_CODES.subjectNotFound && code <= REGISTRY_CODES.schemaNotFound) return 'SCHEMA_NOT_FOUND'
  return status >= 500 || status === 429 || status === 408 ? 'SCHEMA_REGISTRY_UNAVAILABLE' : 'SCHEMA_REQUEST_REJECTED'
}
