/**
 * Schema files have an export's columns and no rows. A topic without records has one, so that a query over the export
 * finds a file and its columns.
 *
 * Invariant: a schema file never has other columns than a file with rows. An export's columns may change until it has
 * rows, so each run rewrites the schema files before it reads.
 */
import type { TopicPartition } from '@stratalog/proto'
import { encoderFactory, extensionOf, type FileForm, textCompressionOf } from '../sinks/file-format.ts'
import { splitFilePath } from '../sinks/file-names.ts'
import { type OutputFiles, withOutputErrors } from '../sinks/output-files.ts'
import { SplitFile } from '../sinks/split-file.ts'
import { StreamCompressor } from '../sinks/stream-compressor.ts'

export class SchemaFiles {
  readonly #files: OutputFiles
  readonly #directory: string
  readonly #form: FileForm

  constructor(files: OutputFiles, directory: string, form: FileForm) {
    this.#files = files
    this.#directory = directory
    this.#form = form
  }

  /** Gives the existing schema files the current columns. Errors: OUTPUT_FAILED, UNSUPPORTED_FORMAT. */
  async rewrite(partitions: readonly TopicPartition[]): Promise<void> {
    const existing = new Map(partitions.filter((each) => this.#exists(each)).map((each) => [this.#pathOf(each), each]))
    for (const partition of existing.values()) await this.#write(partition)
  }

  /**
   * Creates the schema files of topics without records, and removes the others. Errors: as for `rewrite`.
   * @returns their paths, relative to the export.
   */
  async update(partitions: readonly (TopicPartition & { readonly recordCount: number })[]): Promise<string[]> {
    if (this.#form.format === 'ndjson') return []
    const topicsWithFile = new Set(partitions.filter(({ recordCount }) => recordCount > 0).map(({ topic }) => topic))
    const paths: string[] = []
    for (const partition of partitions) {
      const path = this.#pathOf(partition)
      if (topicsWithFile.has(partition.topic)) {
        withOutputErrors(this.#directory, () => this.#files.remove(`${this.#directory}/${path}`))
        continue
      }
      if (!this.#exists(partition)) await this.#write(partition)
      topicsWithFile.add(partition.topic)
      paths.push(path)
    }
    return paths
  }

  /** No split is empty, so this is never the path of a file with rows. */
  #pathOf({ topic, partition }: TopicPartition): string {
    return splitFilePath({ topic, partition, startOffset: 0, endOffset: 0 }, extensionOf(this.#form))
  }

  #exists(partition: TopicPartition): boolean {
    return this.#files.exists(`${this.#directory}/${this.#pathOf(partition)}`)
  }

  async #write(partition: TopicPartition): Promise<void> {
    const makeEncoder = await encoderFactory(this.#form)
    const file = new SplitFile(this.#files, this.#directory, this.#pathOf(partition))
    try {
      const compression = textCompressionOf(this.#form)
      const compressor = compression === null ? null : new StreamCompressor(file, compression)
      makeEncoder(compressor ?? file, partition, true).finish()
      await compressor?.end()
      file.commit()
    } catch (error) {
      file.discard()
      throw error
    }
  }
}
