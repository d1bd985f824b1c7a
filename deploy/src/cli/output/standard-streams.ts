/**
 * The CLI's only way to write text to standard output and standard error.
 *
 * Invariant: control characters in untrusted data never reach the terminal. Text is always escaped. Record contents
 * are escaped on a terminal, and written unchanged to a pipe or a file.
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

/**
 * Forwards the standard error of a user's program that the CLI runs for a job. It is not escaped, and neither is that
 * program's standard output.
 */
export function forwardProgramErrors(chunk: Buffer): void {
  process.stderr.write(chunk)
}
