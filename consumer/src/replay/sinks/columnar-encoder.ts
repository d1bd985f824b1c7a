/** The encoder for Parquet and Arrow, which passes the records' rows to a table writer. */
import type { LogRecord } from '@stratalog/proto/records'
import type { TableField } from '../columnar/table-type.ts'
import type { TableWriter } from '../columnar/table-writer.ts'
import type { Column } from './columns.ts'
import { type Instant, type TimePrecision, toEpochUnits } from './instant.ts'
import type { Misfit } from './misfits.ts'
import type { RecordEncoder } from './record-encoder.ts'
import type { RowShaper } from './row-shaper.ts'

export class ColumnarEncoder implements RecordEncoder {
  readonly #shaper: RowShaper
  readonly #writer: TableWriter
  /** The timestamp columns whose unit is not the millisecond. */
  readonly #fineTimestamps: readonly { readonly index: number; readonly precision: TimePrecision }[]

  constructor(shaper: RowShaper, createWriter: (columns: readonly TableField[]) => TableWriter) {
    this.#shaper = shaper
    this.#writer = createWriter(shaper.columns.map(tableFieldOf))
    this.#fineTimestamps = shaper.columns.flatMap(({ precision = 3 }, index) =>
      precision > 3 ? { index, precision } : [],
    )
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
    for (const { index, precision } of this.#fineTimestamps) {
      if (row[index] !== null) row[index] = toEpochUnits(row[index] as Instant, precision)
    }
    this.#writer.add(row)
    return rejectReason
  }

  finish(): void {
    this.#writer.finish()
  }
}

function tableFieldOf({ name, type, dataType, precision = 3 }: Column): TableField {
  if (type === 'auto') return { name, type: dataType! }
  return { name, type: type === 'timestamp' ? { kind: type, digits: precision, isLocal: false } : { kind: type } }
}
