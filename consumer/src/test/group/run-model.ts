/** A model of one partition under `run`: which record of each key a handler may start next, and what may be committed. */
import assert from 'node:assert/strict'

export class PartitionModel {
  /** The member that has the partition; null between a revocation and the next assignment. */
  owner: object | null = null
  isPaused = false
  readonly #keys: readonly string[]
  /** The offsets that need no further handling, because they were handled or a seek has passed them. */
  readonly #settled = new Set<number>()
  /** By key: the offset from which its next record is searched. */
  readonly #positions = new Map<string, number>()
  readonly #runningKeys = new Set<string>()
  /** Counts seeks and assignments, after which a running handler no longer settles its record. */
  #generation = 0
  /** The highest offset that may be committed. A seek does not lower a committed offset. */
  #committableEnd = 0
  /** The highest offset that has started since the last seek. */
  #lastStarted = -1

  /** @param keys by offset. Records of one key are handled in order. */
  constructor(keys: readonly string[]) {
    this.#keys = keys
  }

  get isSettled(): boolean {
    return this.#settled.size === this.#keys.length
  }

  assign(owner: object, committedOffset: number): void {
    assert.equal(this.owner, null, 'the partition has two owners')
    this.checkCommitted(committedOffset)
    this.owner = owner
    this.isPaused = false
    this.#committableEnd = committedOffset
    this.seek(committedOffset)
  }

  revoke(): void {
    assert.deepEqual([...this.#runningKeys], [], 'the partition was released while handlers ran')
    this.owner = null
  }

  seek(position: number): void {
    this.#generation++
    this.#lastStarted = -1
    this.#settled.clear()
    for (let offset = 0; offset < position; offset++) this.#settled.add(offset)
    for (const key of this.#keys) this.#positions.set(key, position)
    this.#advance()
  }

  /** Whether a later record has started, so that the next owner would repeat that one without this one. */
  isGap(offset: number): boolean {
    return offset < this.#lastStarted
  }

  /** Returns a function that must be called when the handler ends. */
  start(owner: object, offset: number): (hasSucceeded: boolean) => void {
    const key = this.#keys[offset]!
    const generation = this.#generation
    assert.ok(this.owner === owner, `offset ${offset} started at a member that does not have the partition`)
    assert.ok(!this.isPaused, `offset ${offset} started while the partition was paused`)
    assert.ok(!this.#runningKeys.has(key), `offset ${offset} started beside another record of its key`)
    assert.equal(offset, this.#keys.indexOf(key, this.#positions.get(key)), 'the next offset of the key')
    this.#runningKeys.add(key)
    this.#lastStarted = Math.max(this.#lastStarted, offset)
    return (hasSucceeded) => {
      this.#runningKeys.delete(key)
      if (!hasSucceeded || generation !== this.#generation) return
      this.#settled.add(offset)
      this.#positions.set(key, offset + 1)
      this.#advance()
    }
  }

  checkCommitted(committedOffset: number): void {
    const end = this.#committableEnd
    assert.ok(committedOffset <= end, `offset ${committedOffset} is committed, but ${end} is not handled`)
  }

  #advance(): void {
    let end = 0
    while (this.#settled.has(end)) end++
    this.#committableEnd = Math.max(this.#committableEnd, end)
  }
}
