/**
 * The CLI's only way to write text to standard output and standard error.
 *
 * Invariant: no control character from a client reaches the terminal. Text is always escaped. Record contents are
 * escaped on a terminal, and written unchanged to a pipe or a file.
 */
import { escapeControls } from '@stratalog/proto/terminal-text'

export function writeOutput(text: string): void {
  process.stdout.write(escapeControls(text))
}

export function writeDiagnostic(text: string): void {
  process.stderr.write(escapeControls(text))
}

/** Resolves when the bytes are written; rejects with the stream's error, such as EPIPE. */
export function writeRecordData(data: Buffer | string): Promise<void> {
  const shown = process.stdout.isTTY ? escapeControls(data.toString()) : data
  return new Promise((resolve, reject) => {
    process.stdout.write(shown, (error) => (error ? reject(error) : resolve()))
  })
}

/** Forwards a job program's standard error without escaping it. The program's standard output is not escaped either. */
export function forwardProgramErrors(chunk: Buffer): void {
  process.stderr.write(chunk)
}
