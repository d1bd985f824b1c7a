/**
 * Raft storage in one log file, with a line of JSON for each write. The log is also kept in memory, which serves reads.
 *
 * Each line is synced before the next is written, so a crash can tear only the last line, which was never acknowledged.
 * Compaction replaces the file atomically with one that starts with a snapshot.
 */
import { appendFileSync, closeSync, existsSync, fsyncSync, openSync, readFileSync, renameSync } from 'node:fs'
import { dirname } from 'node:path'
import { type ConfState, type Entry, MemoryStorage, type PersistRequest, type Position } from 'raft-ts'

type Write<D> = Pick<PersistRequest<D>, 'snapshot' | 'truncateTo' | 'entries' | 'hardState'>
type Line<D> = Write<D> | { readonly confState: ConfState; readonly end: Position }

export class FileStorage<D> extends MemoryStorage<D> {
  readonly #path: string

  /** @param confState the members of the group when it was founded. */
  constructor(path: string, confState: ConfState) {
    super({ confState })
    this.#path = path
    const lines = readLines<D>(path)
    for (const line of lines) this.#apply(line)
    // Creates the file, or removes a torn last line.
    this.#replaceFile(lines)
  }

  /** Returns when the request is durable. After an error, the storage must not be used again. */
  override write({ snapshot, truncateTo, entries, hardState }: PersistRequest<D>): void {
    this.#log({ snapshot, truncateTo, entries, hardState })
  }

  override saveConfState(confState: ConfState, end: Position): void {
    this.#log({ confState, end })
  }

  /** Replaces the entries below `position`, which must all be applied, with the application's state at that position. */
  compact(position: Position, state: unknown): void {
    this.saveSnapshot(position, state)
    this.compactTo(position)
    const snapshot = this.snapshot() as Write<D>['snapshot']
    const entries = this.entries(position, this.endPosition(), Number.POSITIVE_INFINITY) as readonly Entry<D>[]
    const { hardState, confState, confPosition = position } = this.initialState()
    this.#replaceFile([
      { snapshot, truncateTo: null, entries, hardState },
      { confState, end: confPosition },
    ])
  }

  #log(line: Line<D>): void {
    writeAndSync(this.#path, 'a', [line])
    this.#apply(line)
  }

  #apply(line: Line<D>): void {
    if ('confState' in line) {
      super.saveConfState(line.confState, line.end)
      return
    }
    if (line.snapshot !== null) this.restore(line.snapshot)
    if (line.truncateTo !== null) this.truncateTo(line.truncateTo)
    this.append(line.entries)
    this.hardState = line.hardState ?? this.hardState
  }

  #replaceFile(lines: readonly Line<D>[]): void {
    writeAndSync(`${this.#path}.new`, 'w', lines)
    renameSync(`${this.#path}.new`, this.#path)
    // The rename is durable once the directory is synced, which Windows does not support.
    if (process.platform !== 'win32') writeAndSync(dirname(this.#path), 'r', [])
  }
}

/** Ignores an unterminated last line, and throws for any other line that is not JSON. */
function readLines<D>(path: string): Line<D>[] {
  const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n').slice(0, -1) : []
  return lines.map((line) => JSON.parse(line) as Line<D>)
}

function writeAndSync(path: string, flags: string, lines: readonly unknown[]): void {
  const file = openSync(path, flags)
  try {
    for (const line of lines) appendFileSync(file, `${JSON.stringify(line)}\n`)
    fsyncSync(file)
  } finally {
    closeSync(file)
  }
}
