/** Redacts password verifiers and secrets from metadata records before they are displayed. */

/** Matches the start of a record that contains a secret, after its version byte. */
const SECRET_RECORD = /^\{"type":"(credential-set|secret-made)"/
const SECRET_FIELDS: ReadonlySet<string> = new Set(['salt', 'storedKey', 'serverKey', 'secret'])
const HIDDEN = '(hidden)'

/**
 * Returns a copy of a record value with its secret fields redacted.
 * @param value a record value from any topic.
 * @returns the same bytes if they contain no secret.
 */
export function withoutSecrets(value: Buffer): Buffer {
  if (!SECRET_RECORD.test(value.toString('latin1', 1, 32))) return value
  const hide = (name: string, field: unknown): unknown => (SECRET_FIELDS.has(name) ? HIDDEN : field)
  try {
    const json = JSON.stringify(JSON.parse(value.toString('utf8', 1), hide))
    return Buffer.concat([value.subarray(0, 1), Buffer.from(json)])
  } catch {
    return Buffer.from(HIDDEN)
  }
}
