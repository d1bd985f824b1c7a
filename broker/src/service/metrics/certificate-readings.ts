/** Reports the expiry times of this broker's certificates as metrics. */
import { type Reading, reading } from './reading.ts'

export interface CertificateExpiry {
  /** The setting that names the file. */
  readonly setting: string
  readonly expiresAtMs: number
  readonly lifetimeMs?: number
}

/**
 * Reports the earliest expiry time for each setting. A setting can have two expiry times, because the client and peer
 * listeners may use the same file, and one listener may have reloaded it before the other.
 */
export function* certificateReadings(certificates: readonly CertificateExpiry[]): Generator<Reading> {
  const earliest = new Map<string, CertificateExpiry>()
  for (const each of certificates)
    if (each.expiresAtMs < (earliest.get(each.setting)?.expiresAtMs ?? Number.POSITIVE_INFINITY))
      earliest.set(each.setting, each)
  for (const { setting, expiresAtMs, lifetimeMs } of earliest.values()) {
    yield reading('stratalog_certificate_expiry_timestamp_seconds', expiresAtMs / 1000, { setting })
    if (lifetimeMs !== undefined)
      yield reading('stratalog_certificate_lifetime_seconds', lifetimeMs / 1000, { setting })
  }
}
