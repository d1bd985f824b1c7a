/** The operations of simulated clients on one key. They retry as the library does; see its key-caller.ts. */
import { type ErrorName, isStratalogError, type KeyVersion, type StratalogError } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import type { KeyResponse } from '../../../service/keys/key-request.ts'
import type { ClientPartition } from '../client-host.ts'
import type { KeyAppend, KeyHistory } from './key-history.ts'
import type { KeyLink } from './key-link.ts'
import type { KeyCoverage } from './key-options.ts'

interface Identity {
  readonly producerId: number
  readonly baseSequence: number
}

const ATTEMPTS_MAX = 8
const UNWRITTEN_ERRORS: ReadonlySet<ErrorName> = new Set([
  'KEY_INDEX_NOT_READY',
  'CONCURRENT_TRANSACTIONS',
  'OVERLOADED',
] as const)

/** Each method resolves with whether the client has learned the outcome. */
export class KeyRequests {
  readonly history: KeyHistory
  /** The version in the latest response. */
  version: KeyVersion = 'absent'
  readonly #target: { readonly topic: string; readonly key: Buffer }
  readonly #partition: ClientPartition
  readonly #link: KeyLink
  readonly #coverage: KeyCoverage
  readonly #idleIdentities: Identity[] = []

  constructor(partition: ClientPartition, key: string, link: KeyLink, history: KeyHistory, coverage: KeyCoverage) {
    this.#target = { topic: partition.topic, key: Buffer.from(key) }
    this.#partition = partition
    this.#link = link
    this.history = history
    this.#coverage = coverage
  }

  async get(brokerId: number): Promise<boolean> {
    const record = this.history.begin()
    const response = await this.#link.send(brokerId, { kind: 'get', ...this.#target }, 'any-broker')
    if (!isSuccess(response)) return false
    record({ kind: 'get', record: response.records[0] })
    this.version = response.version
    this.#coverage.reads++
    if (response.version === 'absent') this.#coverage.absentKeys++
    return true
  }

  async readHistory(fromVersion: number, countMax: number): Promise<boolean> {
    const record = this.history.begin()
    const records: LogRecord[] = []
    let failureCount = 0
    for (let next: number | null = fromVersion; next !== null;) {
      const page: { fromVersion: number; countMax: number } = { fromVersion: next, countMax }
      const response = await this.#link.sendToLeader(this.#partition, { kind: 'history', ...this.#target, ...page })
      if (isSuccess(response)) {
        records.push(...response.records)
        next = response.nextVersion
      } else if (++failureCount === ATTEMPTS_MAX) return false
    }
    record({ kind: 'history', fromVersion, records })
    this.#coverage.histories++
    return true
  }

  async append(append: KeyAppend): Promise<boolean> {
    const record = this.history.begin()
    const identity = this.#idleIdentities.pop() ?? { producerId: this.#link.newProducerId(), baseSequence: 0 }
    const headers = [{ key: 'id', value: Buffer.from(append.id) }]
    const records = append.values.map((value) => ({ value: value === null ? null : Buffer.from(value), headers }))
    const request = { kind: 'append', ...this.#target, records, condition: append.condition } as const
    let isRetry = false
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const response = await this.#link.sendToLeader(this.#partition, {
        ...request,
        producer: { ...identity, producerEpoch: 0, isRetry },
      })
      if (isSuccess(response)) {
        this.version = response.version
        record({ kind: 'written', append, baseOffset: response.written!.baseOffset, version: this.version })
        this.#idleIdentities.push({ ...identity, baseSequence: identity.baseSequence + records.length })
        this.#coverage.appends++
      } else if (response?.code === 'VERSION_CONFLICT') {
        const { currentVersion } = response.metadata
        this.version = currentVersion === 'absent' ? 'absent' : Number(currentVersion)
        record({ kind: 'conflict', append, version: this.version })
        if (!isRetry) this.#idleIdentities.push(identity)
        this.#coverage.conflicts++
      } else {
        if (mayBeWritten(response)) isRetry = true
        await this.#link.backOff()
        continue
      }
      if (isRetry) this.#coverage.retriedAppends++
      return true
    }
    if (!isRetry) this.#idleIdentities.push(identity)
    return false
  }
}

function isSuccess(response: KeyResponse | StratalogError | null): response is KeyResponse {
  return response !== null && !isStratalogError(response)
}

function mayBeWritten(error: StratalogError | null): boolean {
  return error === null || !(UNWRITTEN_ERRORS.has(error.code) || error.metadata['written'] === 'no')
}
