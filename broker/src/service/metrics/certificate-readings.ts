/** Expiry times of this broker's certificates. */
import { type Reading, reading } from './reading.ts'

export interface CertificateExpiry {
  /** The setting that names the file. */
  readonly setting: string
  readonly expiresAtMs: number
}

/**
 * Reports the earliest expiry for each setting. A setting can have two, because the client and peer listeners may use
 * the same file, and one may have reloaded it before the other.
 */
export function* certificateReadings(certificates: readonly CertificateExpiry[]): Generator<Reading> {
  const earliestExpiry = new Map<string, number>()
  for (const { setting, expiresAtMs } of certificates) {
    earliestExpiry.set(setting, Math.min(expiresAtMs, earliestExpiry.get(setting) ?? Number.POSITIVE_INFINITY))
  }
  for (const [setting, expiresAtMs] of earliestExpiry) {
    yield reading('stratalog_certificate_expiry_timestamp_seconds', expiresAtMs / 1000, { setting })
  }
}
