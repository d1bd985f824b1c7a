/**
 * Checks the registry's committed log, and the responses that clients received.
 *
 * Each batch of the log is one command, and yields a snapshot. The responses must be linearizable: each must agree with
 * a snapshot that was committed when it was sent, and that is no older than the snapshot of any response that had
 * arrived before its request was sent.
 */
import type { RegistryEntry } from '@stratalog/registry/state'
import type { CommittedBatch } from '../compacted-ledger.ts'
import { assertInvariant, type InvariantName } from '../violation.ts'
import { RegistrySnapshot } from './registry-snapshot.ts'
import { signatureOf } from './sample-schemas.ts'

/** What a response states about the registry. */
export interface Claim {
  readonly invariant: InvariantName
  readonly description: string
  readonly holdsIn: (snapshot: RegistrySnapshot) => boolean
  /** Whether the broker may respond from an outdated copy. */
  readonly mayBeStale?: boolean
}

interface Response extends Claim {
  /** The number of responses that had arrived when the request was sent. */
  readonly earlierCount: number
  /** The number of batches that were known to be committed when the response arrived. */
  readonly batchCount: number
}

/** A leader can commit a batch before its own files have it, and the observer then learns of it with the next batch. */
const UNOBSERVED_BATCH_COUNT_MAX = 1

export class SchemaHistory {
  readonly #batches: () => readonly CommittedBatch[]
  readonly #responses: Response[] = []
  readonly #signatures = new Map<number, string>()

  /** @param batches returns the batches that are committed so far. */
  constructor(batches: () => readonly CommittedBatch[]) {
    this.#batches = batches
  }

  /** Call it when a request is sent. Returns the function that records its response. */
  begin(): (claim: Claim) => void {
    const earlierCount = this.#responses.length
    return (claim) => void this.#responses.push({ ...claim, earlierCount, batchCount: this.#batches().length })
  }

  /** Checks that an id has never had another schema. This holds even across the loss of a majority. */
  checkId(id: number, signature: string): void {
    const known = this.#signatures.get(id) ?? signature
    this.#signatures.set(id, known)
    assertInvariant(known === signature, 'schema-id-unique', () => `id ${id} is "${known}", and also "${signature}"`)
  }

  check(): void {
    const snapshots = [new RegistrySnapshot()]
    for (const batch of this.#batches()) {
      const entries = batch.map(({ key, value }): RegistryEntry => ({ ...JSON.parse(key), value: JSON.parse(value) }))
      const before = snapshots.at(-1)!
      const after = before.with(entries)
      checkConsistent(after)
      for (const entry of entries) this.#checkEntry(entry, before, after)
      snapshots.push(after)
    }
    // For each count of responses, the oldest snapshot that a later request may see.
    const floors = [0]
    for (const { invariant, description, holdsIn, mayBeStale, earlierCount, batchCount } of this.#responses) {
      const first = mayBeStale ? 0 : floors[earlierCount]!
      const last = batchCount + UNOBSERVED_BATCH_COUNT_MAX
      const found = snapshots.slice(first, last + 1).findIndex(holdsIn)
      assertInvariant(found >= 0, invariant, () => `${description}, which is false after batches ${first} to ${last}`)
      floors.push(Math.max(floors.at(-1)!, first + found))
    }
  }

  #checkEntry(entry: RegistryEntry, before: RegistrySnapshot, after: RegistrySnapshot): void {
    if (entry.kind === 'schema' && entry.value !== null) this.checkId(entry.id, signatureOf(entry.value))
    if (entry.kind !== 'version' || entry.value === null) return
    const { subject, version, value } = entry
    const name = `version ${version} of ${subject}`
    const previous = before.version(subject, version)
    assertInvariant((previous ?? value).id === value.id, 'schema-kept', () => `${name} changed from id ${previous?.id}`)
    if (value.deleted) return
    const { schema, references } = after.schema(value.id)!
    assertInvariant(before.accepts(subject, schema), 'schema-compatible', () => `${name} is incompatible: ${schema}`)
    assertInvariant(
      references.every((each) => before.version(each.subject, each.version)?.deleted === false),
      'schema-references-resolve',
      () => `${name} was registered with a deleted reference`,
    )
    assertInvariant(
      before.liveVersions(subject).every(({ id }) => id !== value.id),
      'schema-registered-once',
      () => `${name} repeats schema ${value.id}`,
    )
  }
}

function checkConsistent(snapshot: RegistrySnapshot): void {
  for (const { subject, version, id } of snapshot.allVersions()) {
    const references = snapshot.schema(id)?.references
    assertInvariant(references !== undefined, 'schema-kept', () => `version ${version} of ${subject} lacks its schema`)
    assertInvariant(
      references.every((each) => snapshot.version(each.subject, each.version) !== undefined),
      'schema-references-resolve',
      () => `schema ${id} references a version that does not exist`,
    )
  }
  const texts = snapshot.schemas().map(({ schema, references }) => schema + JSON.stringify(references))
  assertInvariant(new Set(texts).size === texts.length, 'schema-registered-once', () => 'a schema has two ids')
}
