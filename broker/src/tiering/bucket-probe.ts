/** Verifies that every live broker can use the bucket, and that all of them have the same one. */
import { checkStore, type ObjectStore } from '@stratalog/bucket'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { isUnknownRequest } from '../peer/peer-requests.ts'
import { BUCKET_PROBE } from './peer-requests.ts'
import type { TieringHost } from './tiering-types.ts'

export interface BrokerProbe {
  readonly brokerId: number
  /** Null if the broker can use the bucket. */
  readonly error: StratalogError | null
}

type Host = Pick<TieringHost, 'brokerId' | 'clock' | 'image' | 'isUp' | 'randomBytes' | 'requests'>

export class BucketProbe {
  readonly #host: Host
  readonly #bucket: ObjectStore
  /** Whether the store has passed all checks since the broker started. */
  #hasPassedChecks = false

  constructor(host: Host, bucket: ObjectStore) {
    this.#host = host
    this.#bucket = bucket
    host.requests.serve(BUCKET_PROBE, ({ probeId, repeatsChecks }) =>
      this.#withDeadline((signal) => this.#probeLocally(probeId, repeatsChecks, signal)),
    )
  }

  /** Returns one result per live broker. If this broker cannot write to the bucket, its result is the only one. */
  async probeCluster(repeatsChecks: boolean): Promise<readonly BrokerProbe[]> {
    const { brokerId, image, isUp, randomBytes, requests } = this.#host
    const probeId = randomBytes(16).toString('hex')
    const key = this.#keyOf(probeId)
    const error = await errorOf(this.#withDeadline((signal) => this.#bucket.put(key, Buffer.from(probeId), { signal })))
    if (error !== null) return [{ brokerId, error }]
    const brokerIds = [...image().brokers.keys()].filter((id) => id === brokerId || isUp(id))
    const results = await Promise.all(
      brokerIds.map(async (id) => ({
        brokerId: id,
        error: await errorOf(requests.send(id, BUCKET_PROBE, { probeId, repeatsChecks })),
      })),
    )
    await errorOf(this.#withDeadline((signal) => this.#bucket.delete(key, { signal })))
    return results
  }

  async #probeLocally(probeId: string, repeatsChecks: boolean, signal: AbortSignal): Promise<null> {
    await this.#bucket.get(this.#keyOf(probeId), { signal }).catch((error: unknown) => {
      if (!isStratalogError(error, 'OBJECT_NOT_FOUND')) throw error
      const message = `it does not see what another broker has written: ${error.message}`
      throw new StratalogError('INVALID_CONFIG', message, {
        hint: 'All brokers must use the same bucket or shared directory.',
      })
    })
    if (this.#hasPassedChecks && !repeatsChecks) return null
    const failed = (await checkStore(this.#bucket, this.#directory, { signal })).find(({ error }) => error !== null)
    if (failed !== undefined) throw failed.error
    this.#hasPassedChecks = true
    return null
  }

  get #directory(): string {
    return `${this.#host.image().clusterId}/checks`
  }

  #keyOf(probeId: string): string {
    return `${this.#directory}/${probeId}`
  }

  async #withDeadline<Result>(run: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    const timeoutMs = 0.8 * BUCKET_PROBE.timeoutMs
    const controller = new AbortController()
    const cancelTimer = this.#host.clock.schedule(timeoutMs, () => controller.abort())
    try {
      return await run(controller.signal)
    } catch (error) {
      if (!controller.signal.aborted) throw error
      throw new StratalogError('BUCKET_UNAVAILABLE', `${this.#bucket.url} did not respond within ${timeoutMs} ms`)
    } finally {
      cancelTimer()
    }
  }
}

async function errorOf(request: Promise<unknown>): Promise<StratalogError | null> {
  try {
    await request
    return null
  } catch (error) {
    if (isUnknownRequest(error, BUCKET_PROBE)) {
      return new StratalogError('INVALID_CONFIG', 'it has no remote.storage.url', { hint: 'Set it on all brokers.' })
    }
    if (isStratalogError(error)) return error
    throw error
  }
}
