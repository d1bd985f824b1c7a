/**
 * Pool of batch builders and their memory (slabs).
 *
 * The builder of a small batch is reused with its slab, so that small batches allocate only their own bytes. A large
 * batch keeps its slab and returns it when it is acknowledged, because off-heap allocations trigger garbage collections
 * far more often than objects do.
 *
 * Invariant: the caller ensures that a returned slab has no other references.
 * Memory: there are at most BUILDERS_MAX idle builders, and their slabs total at most IDLE_BYTES_MAX. The slabs that
 * were returned by large batches are limited to IDLE_BYTES_MAX in total, or to BUSY_BYTES_MAX while batches are
 * outstanding. Each small batch discards one returned slab. Slabs too small for current batches are discarded too.
 */
import { type CompressionName, RecordBatchBuilder } from '@stratalog/proto/records'

const BUILDERS_MAX = 16
const IDLE_BYTES_MAX = 8 * 1024 * 1024
/** Larger than IDLE_BYTES_MAX, because hundreds of batches may be acknowledged before the next one is started. */
const BUSY_BYTES_MAX = 32 * 1024 * 1024
const SMALL_BATCH_BYTES = 16 * 1024
/** Sizes of new slabs are multiples of this, so that a slab fits other batches of about its size. */
const SLAB_STEP_BYTES = 32 * 1024
/**
 * Factor by which the expected batch size shrinks after each large batch that is smaller than expected. The decay is
 * slow, because sizes vary and outgrowing a slab costs a copy.
 */
const EXPECTED_SIZE_DECAY = 0.99
/** A slab is reused if it has at least this fraction of the expected size. */
const REUSE_FRACTION_MIN = 0.75

export class BuilderPool {
  readonly #codec: CompressionName
  readonly #compressionLevel: number | undefined
  readonly #idleBuilders: RecordBatchBuilder[] = []
  readonly #slabs: Buffer[] = []
  #slabBytes = 0
  /** The expected batch size. It follows the largest recent batches, and is halved after every small batch. */
  #expectedBytes = SMALL_BATCH_BYTES
  readonly #takeSlab = (bytesMin: number): Buffer | null => this.#takeIdleSlab(bytesMin)

  constructor(codec: CompressionName, compressionLevel: number | undefined) {
    this.#codec = codec
    this.#compressionLevel = compressionLevel
  }

  get usesCompression(): boolean {
    return this.#codec !== 'none'
  }

  acquire(): RecordBatchBuilder {
    return (
      this.#idleBuilders.pop() ??
      new RecordBatchBuilder({
        codec: this.#codec,
        compressionLevel: this.#compressionLevel,
        initialBytes: this.#newSlabBytes,
        takeSlab: this.#takeSlab,
      })
    )
  }

  /** Takes back a builder whose batch has been encoded, and keeps it for reuse if it still owns its slab. */
  release(builder: RecordBatchBuilder): void {
    const isSmall = builder.sizeBytes <= SMALL_BATCH_BYTES
    if (isSmall) {
      this.#expectedBytes = Math.max(SMALL_BATCH_BYTES, this.#expectedBytes >> 1)
      this.#popSlab()
    } else {
      this.#expectedBytes = Math.max(builder.sizeBytes, Math.floor(this.#expectedBytes * EXPECTED_SIZE_DECAY))
      if (!this.usesCompression) return
    }
    const count = this.#idleBuilders.length + 1
    if (count > BUILDERS_MAX || count * this.#newSlabBytes > IDLE_BYTES_MAX) return
    builder.reset()
    this.#idleBuilders.push(builder)
  }

  /** Takes back the slab of an acknowledged batch, if it is worth reusing. */
  recycle(batch: Buffer): void {
    const { buffer } = batch
    const bytes = buffer.byteLength
    if (this.usesCompression || !this.#isReusableSize(bytes) || this.#slabBytes + bytes > BUSY_BYTES_MAX) return
    this.#slabBytes += bytes
    this.#slabs.push(Buffer.from(buffer))
  }

  /** Trims the pool. Called when no batch is outstanding. */
  shrink(): void {
    while (this.#slabBytes > IDLE_BYTES_MAX) this.#popSlab()
  }

  get #newSlabBytes(): number {
    if (this.#expectedBytes <= SMALL_BATCH_BYTES) return SMALL_BATCH_BYTES
    return Math.ceil(this.#expectedBytes / SLAB_STEP_BYTES) * SLAB_STEP_BYTES
  }

  #isReusableSize(slabBytes: number): boolean {
    return slabBytes > SMALL_BATCH_BYTES && slabBytes >= this.#expectedBytes * REUSE_FRACTION_MIN
  }

  #takeIdleSlab(bytesMin: number): Buffer | null {
    if (Math.max(bytesMin, this.#expectedBytes) <= SMALL_BATCH_BYTES) return null
    let slab = this.#popSlab()
    while (slab !== null && !this.#isReusableSize(slab.length)) slab = this.#popSlab()
    // Do not search on for a larger slab, because one unusually large batch would then empty the pool.
    return slab !== null && slab.length >= bytesMin ? slab : null
  }

  #popSlab(): Buffer | null {
    const slab = this.#slabs.pop() ?? null
    this.#slabBytes -= slab?.length ?? 0
    return slab
  }
}
