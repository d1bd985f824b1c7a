/**
 * Writes one process's history: one JSON line per event, in timestamp order.
 *
 * Events reach the page cache when `flush` is called or the buffer is full. Killing the process loses the buffered
 * events.
 */
import { closeSync, createReadStream, mkdirSync, openSync, writeSync } from 'node:fs'
import { dirname } from 'node:path'
import { createInterface } from 'node:readline'
import { type HistoryEvent, parseEvent } from '../../history/index.ts'

const BUFFER_CHARACTERS = 64 * 1024

interface Timed {
  /** Milliseconds of the host's monotonic clock, the same for all processes. */
  readonly at: number
}

export type Untimed<Event> = Event extends Timed ? Omit<Event, 'at'> : never

export class HistoryFile<Event extends Timed = HistoryEvent> {
  readonly #descriptor: number
  readonly #bufferCharacters: number
  #buffer = ''
  #lastMs = 0

  /**
   * Creates the file and its directory.
   *
   * @param bufferCharacters buffer size; with 0, every event is written immediately
   */
  constructor(path: string, bufferCharacters = BUFFER_CHARACTERS) {
    mkdirSync(dirname(path), { recursive: true })
    this.#descriptor = openSync(path, 'w')
    this.#bufferCharacters = bufferCharacters
  }

  /** Appends the event and returns its timestamp. */
  append(event: Untimed<Event>): number {
    this.#lastMs = Math.max(this.#lastMs, Number(process.hrtime.bigint()) / 1e6)
    this.#buffer += `${JSON.stringify({ ...event, at: this.#lastMs })}\n`
    if (this.#buffer.length >= this.#bufferCharacters) this.flush()
    return this.#lastMs
  }

  flush(): void {
    const bytes = Buffer.from(this.#buffer)
    this.#buffer = ''
    for (let written = 0; written < bytes.length;) written += writeSync(this.#descriptor, bytes, written)
  }

  close(): void {
    this.flush()
    closeSync(this.#descriptor)
  }
}

/** Reads a client history, skipping the incomplete last line of a killed process. Throws HistoryFormatError. */
export async function* readHistory(path: string): AsyncGenerator<HistoryEvent> {
  for await (const line of readLines(path)) if (line.endsWith('}')) yield parseEvent(line)
}

export function readLines(path: string): AsyncIterable<string> {
  return createInterface({ input: createReadStream(path), crlfDelay: Number.POSITIVE_INFINITY })
}
