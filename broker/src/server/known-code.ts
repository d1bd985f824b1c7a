/** Maps the numeric codes of a protocol to names. */
import { nameOfCode } from '@stratalog/proto'
import { invalidField } from '../service/invalid-field.ts'

/** Returns the name of a code. Errors: INVALID_REQUEST for an unknown code. */
export function requireCodeName<Name extends string>(
  field: string,
  codes: { readonly [Each in Name]: number },
  code: number,
): Name {
  const name = nameOfCode(codes, code)
  if (name === null) throw invalidField(field, `${field} is ${code}; it must be one of ${describeCodes(codes)}`)
  return name
}

/** Like {@link requireCodeName}, but returns null for `wildcardCode`. */
export function requireCodeNameOrWildcard<Name extends string>(
  wildcardCode: number,
  field: string,
  codes: { readonly [Each in Name]: number },
  code: number,
): Name | null {
  return code === wildcardCode ? null : requireCodeName(field, codes, code)
}

function describeCodes(codes: Readonly<Record<string, number>>): string {
  return Object.entries(codes)
    .map(([name, code]) => `${code} (${name})`)
    .join(', ')
}
