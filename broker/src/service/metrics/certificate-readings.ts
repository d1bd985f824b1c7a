/** Reports the expiry times of this broker's certificates as metrics. */
import { type Reading, reading } from './reading.ts'

export interface CertificateExpiry {
  /** The setting that names the file. */
  readonly setting: string
  readonly expiresAtMs: number
}

/**
 * Reports the earliest expiry time for each setting. A setting can have two expiry times, because the client and peer
 * listeners may use the same file, and one listener may have reloaded it before the other.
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
