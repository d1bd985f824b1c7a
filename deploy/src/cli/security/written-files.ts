/** Prints which files `stratalog security init` and `stratalog security issue` have written. */
import { type OutputFormat, printDocument } from '../output/printer.ts'

export interface WrittenFiles {
  readonly dir: string
  readonly clusterId: string
  /** The broker directories in `dir` that have a new certificate. */
  readonly brokers: readonly string[]
  /** The client directories in `dir` that have a new certificate. */
  readonly clients: readonly string[]
  /** Existing files in `dir` whose addresses were updated. */
  readonly updated: readonly string[]
}

export function reportWritten(written: WrittenFiles, output: OutputFormat, advice: readonly string[]): void {
  const { dir, brokers, clients, updated } = written
  const section = (title: string, paths: readonly string[]): string[] =>
    paths.length === 0 ? [] : [`${title}:`, ...paths.map((path) => `  ${dir}/${path}`)]
  const lines = [...section('written', [...brokers, ...clients]), ...section('addresses updated', updated), ...advice]
  printDocument(written, () => `${lines.join('\n')}\n`, output)
}
