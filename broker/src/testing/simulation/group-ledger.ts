/**
 * The batches known to be committed in one partition, collected from all replicas and clients. A batch must never
 * change once it is known to be committed.
 *
 * Replicas add batches in order. A read or an acknowledgement may report a batch before any replica has added it,
 * because a leader can serve a batch that is on its followers' disks but not yet on its own. Such a report is kept as
 * a *claim*, and is verified when a replica adds the batch.
 */
import type { BatchInfo } from './log-image.ts'
import { assertInvariant } from './violation.ts'

/** A report that a batch is committed. */
interface Claim {
  readonly crc: number
  readonly epoch: number
  /** Describes the source of the report, for error messages. */
  readonly reportedBy: string
}

export class GroupLedger {
  readonly name: string
  /** The committed batches, in offset order and without gaps. */
  readonly batches: BatchInfo[] = []
  /** Claims for batches that no replica has added yet, by base offset. */
  readonly #claims = new Map<number, Claim>()
  readonly #indexByBaseOffset = new Map<number, number>()
  /** Next sequence of each producer and epoch. */
  readonly #sequences = new Map<string, number>()
  /** The epoch in each producer's last transaction marker. */
  readonly #markerEpochs = new Map<number, number>()
  /** The base offset of each producer's last batch of records. */
  readonly lastOffsetsByProducer: Map<number, number> = new Map()
  acknowledgedCount = 0
  /** The highest end offset that a leader has exposed to read-committed consumers, and the highest term reported. */
  #readable = { term: 0, end: 0 }
  #decidedEnd = 0

  constructor(name: string) {
    this.name = name
  }

  /** The exclusive end of the batches that the replicas have added. */
  get end(): number {
    return this.batches.at(-1)?.end ?? 0
  }

  /** The highest end offset that a leader has exposed to read-committed consumers. */
  get readableEnd(): number {
    return Math.max(this.#readable.end, this.#decidedEnd)
  }

  /** Records the readable end of a leader that has stepped down. */
  recordDecidedEnd(end: number): void {
    this.#decidedEnd = Math.max(this.#decidedEnd, end)
  }

  /** Whether this batch is known to be committed. */
  has({ base, crc, epoch }: BatchInfo): boolean {
    const known = this.batches[this.#indexByBaseOffset.get(base) ?? -1] ?? this.#claims.get(base)
    return known?.crc === crc && known.epoch === epoch
  }

  /** Begins a fork's ledger with the batches of its origin, whose producers the fork does not know. */
  inherit(batches: readonly BatchInfo[]): void {
    for (const batch of batches) this.record({ ...batch, producerId: null }, 'the origin')
    this.#readable = { term: 0, end: this.end }
  }

  /** Records a batch that a replica holds below its high watermark. */
  record(batch: BatchInfo, reportedBy: string): void {
    const known = this.#indexByBaseOffset.get(batch.base)
    if (known !== undefined) {
      this.#assertSameBatch(batch, this.batches[known]!, reportedBy)
      return
    }
    assertInvariant(
      batch.base === this.end,
      'committed-immutable',
      () => `${this.name}: ${reportedBy} has a batch at ${batch.base} where none begins; committed up to ${this.end}`,
    )
    this.#indexByBaseOffset.set(batch.base, this.batches.length)
    this.batches.push(batch)
    this.#checkSequence(batch, reportedBy)
    this.#checkFencing(batch, reportedBy)
    const claim = this.#claims.get(batch.base)
    if (claim === undefined) return
    this.#claims.delete(batch.base)
    assertInvariant(
      claim.crc === batch.crc && claim.epoch === batch.epoch,
      'committed-immutable',
      () =>
        `${this.name}: ${describe(batch)} of ${reportedBy} differs from ${claim.reportedBy}: crc ${claim.crc} epoch ${claim.epoch}`,
    )
  }

  /** Records that a consumer read this batch, or that a producer received its acknowledgement. */
  claim(base: number, crc: number, epoch: number, reportedBy: string): void {
    const index = this.#indexByBaseOffset.get(base)
    if (index !== undefined) {
      const batch = this.batches[index]!
      assertInvariant(
        batch.crc === crc && batch.epoch === epoch,
        'committed-immutable',
        () => `${this.name}: ${reportedBy} has crc ${crc} epoch ${epoch} at ${base}; committed is ${describe(batch)}`,
      )
      return
    }
    assertInvariant(
      base >= this.end,
      'committed-immutable',
      () => `${this.name}: ${reportedBy} has a batch at ${base} where none begins; committed up to ${this.end}`,
    )
    const claim = this.#claims.get(base)
    assertInvariant(
      claim === undefined || (claim.crc === crc && claim.epoch === epoch),
      'committed-immutable',
      () =>
        `${this.name}: ${reportedBy} has crc ${crc} epoch ${epoch} at ${base}; ${claim?.reportedBy} had ${claim?.crc}, ${claim?.epoch}`,
    )
    this.#claims.set(base, { crc, epoch, reportedBy })
  }

  /**
   * Records the offset up to which a leader exposes records to read-committed consumers. Later leaders must not expose
   * less, because those records are committed and their transactions have ended.
   */
  recordReadableEnd(term: number, end: number, reportedBy: string): void {
    const known = this.#readable
    assertInvariant(
      term < known.term || end >= known.end,
      'readable-end-monotonic',
      () =>
        `${this.name}: ${reportedBy} shows records up to ${end} in term ${term}; up to ${known.end} were shown before`,
    )
    this.#readable = { term: Math.max(term, known.term), end: Math.max(end, known.end) }
  }

  /** Checks that every claim was confirmed by a replica. Call it after all replicas were read. */
  finish(): void {
    const [claim] = this.#claims
    assertInvariant(
      claim === undefined,
      'acknowledged-kept',
      () =>
        `${this.name}: the batch at ${claim?.[0]}, reported by ${claim?.[1].reportedBy}, is lost; committed up to ${this.end}`,
    )
  }

  #assertSameBatch(batch: BatchInfo, known: BatchInfo, reportedBy: string): void {
    assertInvariant(
      batch.crc === known.crc && batch.epoch === known.epoch && batch.end === known.end,
      'committed-immutable',
      () => `${this.name}: ${reportedBy} has ${describe(batch)}; committed is ${describe(known)}`,
    )
  }

  /** Checks that each sequence of a producer is in the log once, and in order. */
  #checkSequence(batch: BatchInfo, reportedBy: string): void {
    const { producerId, producerEpoch, baseSequence, recordCount } = batch
    if (producerId === null || baseSequence === null || batch.isControl) return
    const key = `${producerId}/${producerEpoch}`
    const next = this.#sequences.get(key) ?? 0
    assertInvariant(
      baseSequence >= next,
      'dedupe-exact',
      () =>
        `${this.name}: ${reportedBy} has ${describe(batch)}, but sequences of ${key} below ${next} are in the log already`,
    )
    assertInvariant(
      baseSequence === next,
      'sequence-consecutive',
      () => `${this.name}: ${reportedBy} has ${describe(batch)}, but the next sequence of ${key} is ${next}`,
    )
    this.#sequences.set(key, next + recordCount)
    this.lastOffsetsByProducer.set(producerId, batch.base)
  }

  #checkFencing(batch: BatchInfo, reportedBy: string): void {
    const { producerId, producerEpoch, outcome } = batch
    if (producerId === null || producerEpoch === null) return
    const epochMin = this.#markerEpochs.get(producerId) ?? 0
    if (outcome !== null) this.#markerEpochs.set(producerId, Math.max(epochMin, producerEpoch))
    assertInvariant(
      batch.isControl || producerEpoch >= epochMin,
      'marker-ends-writes',
      () =>
        `${this.name}: ${reportedBy} has ${describe(batch)} of epoch ${producerEpoch} after a marker of ${epochMin}`,
    )
  }
}

function describe({ base, end, epoch, crc, producerId, baseSequence, isControl }: BatchInfo): string {
  const what = isControl ? 'control' : `producer ${producerId} sequence ${baseSequence}`
  return `[${base},${end}) epoch ${epoch} crc ${crc} ${what}`
}
