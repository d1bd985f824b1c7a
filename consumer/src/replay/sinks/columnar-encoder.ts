/**
 * Shared by the Parquet and Arrow encoders: collects rows by column and writes them in groups, so that memory does not
 * grow with the file.
 */
import { StratalogError } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import type { Cell } from './field-cell.ts'
import type { Misfit } from './misfits.ts'
import type { RecordEncoder } from './record-encoder.ts'
import type { RowShaper } from './row-shaper.ts'

/** A row group is written when it reaches either of these limits. */
const ROWS_MAX = 131_072
const BYTES_MAX = 32 * 1024 * 1024
/** Estimated memory that a cell uses in addition to its text or bytes. */
const CELL_OVERHEAD_BYTES = 8

export interface RowGroupWriter {
  /** @param cells one list of cells per column, in column order. */
  writeRows(cells: readonly (readonly Cell[])[], rowCount: number): void
  /** Writes the file's trailer. */
  finish(): void
}

export class ColumnarEncoder implements RecordEncoder {
  readonly #shaper: RowShaper
  readonly #writer: RowGroupWriter
  #cells: Cell[][]
  #rowCount = 0
  #bytes = 0

  constructor(shaper: RowShaper, writer: RowGroupWriter) {
    this.#shaper = shaper
    this.#writer = writer
    this.#cells = shaper.columns.map(() => [])
  }

  get misfits(): readonly Misfit[] {
    return this.#shaper.misfits.all
  }

  get absentFields(): readonly string[] {
    return this.#shaper.absentFields
  }

  append(record: LogRecord): string | null {
    const rejectReason = this.#shaper.shape(record)
    const { row } = this.#shaper
    for (let index = 0; index < row.length; index++) {
      const cell = row[index] ?? null
      this.#bytes += CELL_OVERHEAD_BYTES + (typeof cell === 'string' || Buffer.isBuffer(cell) ? cell.length : 0)
      // Copy the cell, because a view would keep the whole batch in memory.
      this.#cells[index]!.push(Buffer.isBuffer(cell) ? Buffer.from(cell) : cell)
    }
    this.#rowCount++
    if (this.#rowCount >= ROWS_MAX || this.#bytes >= BYTES_MAX) this.#writeRows()
    return rejectReason
  }

  finish(): void {
    if (this.#rowCount > 0) this.#writeRows()
    this.#writer.finish()
  }

  #writeRows(): void {
    this.#writer.writeRows(this.#cells, this.#rowCount)
    this.#cells = this.#cells.map(() => [])
    this.#rowCount = 0
    this.#bytes = 0
  }
}

/** Imports a format's optional package. Errors: UNSUPPORTED_FORMAT naming the package if it is not installed. */
export async function loadFormatPackage<Module>(
  format: string,
  name: string,
  load: () => Promise<Module>,
): Promise<Module> {
  try {
    return await load()
  } catch (cause) {
    throw new StratalogError(
      'UNSUPPORTED_FORMAT',
      `format ${format} needs the package ${name}, which is not installed`,
      {
        cause,
        hint: `Install ${name}, an optional dependency of @stratalog/consumer, or choose ndjson or csv.`,
        metadata: { format, package: name },
      },
    )
  }
}
