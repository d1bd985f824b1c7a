/** Quotas that a test can set. Initially there are none. */
import { EMPTY_SECURITY, type QuotaEntity, quotaKey } from '../metadata/security-image.ts'
import type { QuotaKey } from '../security/quota-check.ts'
import { Quotas, type QuotasOptions } from '../service/security/quotas.ts'

export class TestQuotas extends Quotas {
  readonly #metadata: { security: typeof EMPTY_SECURITY }

  constructor(clock: QuotasOptions['clock']) {
    const metadata = { security: EMPTY_SECURITY }
    super({ image: () => metadata, clock })
    this.#metadata = metadata
  }

  set(key: QuotaKey, entity: QuotaEntity, value: number): void {
    const { security } = this.#metadata
    const quota = { entity, key, value }
    this.#metadata.security = { ...security, quotas: new Map(security.quotas).set(quotaKey(quota), quota) }
  }
}
