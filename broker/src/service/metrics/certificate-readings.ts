/** Expiry times of this broker's certificates. */
import { type Reading, reading } from './reading.ts'

export interface CertificateExpiry {
  /** The setting that names the file. */
  readonly setting: string
  readonly expiresAtMs: number
}

/**
 * The client and peer listeners may use the same file, and one may have reloaded it before the other. The earliest
 * expiry is reported.
 */
export function* certificateReadings(certificates: readonly CertificateExpiry[]): Generator<Reading> {
  const first = new Map<string, number>()
  for (const { setting, expiresAtMs } of certificates) {
    first.set(setting, Math.min(expiresAtMs, first.get(setting) ?? Number.POSITIVE_INFINITY))
  }
  for (const [setting, expiresAtMs] of first) {
    yield reading('stratalog_certificate_expiry_timestamp_seconds', expiresAtMs / 1000, { setting })
  }
}
