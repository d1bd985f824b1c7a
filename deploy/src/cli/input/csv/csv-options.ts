/** The options of `--format csv`. */

/** The separators that are detected, by their names in `--separator`. */
export const SEPARATORS: ReadonlyMap<string, string> = new Map([
  ['comma', ','],
  ['semicolon', ';'],
  ['tab', '\t'],
  ['pipe', '|'],
])

export const COLUMN_TYPES = ['string', 'number', 'boolean', 'json', 'skip'] as const
export type ColumnType = (typeof COLUMN_TYPES)[number]

export const DECIMAL_SEPARATORS = ['point', 'comma'] as const
export type DecimalSeparator = (typeof DECIMAL_SEPARATORS)[number]

export interface TypeDeclaration {
  /** Null for all columns that are not named by another declaration. */
  readonly name: string | null
  readonly type: ColumnType
}

export interface CsvOptions {
  /** One ASCII character. */
  readonly separator?: string
  /** One-based. */
  readonly headerLine?: number
  readonly columns?: readonly string[]
  readonly columnType?: readonly TypeDeclaration[]
  readonly decimalSeparator?: DecimalSeparator
  readonly allowRaggedRows?: true
  readonly spreadsheet?: boolean
}

export const CSV_FLAGS: Readonly<Record<keyof CsvOptions, string>> = {
  separator: '--separator',
  headerLine: '--header-line',
  columns: '--columns',
  columnType: '--column-type',
  decimalSeparator: '--decimal-separator',
  allowRaggedRows: '--allow-ragged-rows',
  spreadsheet: '--spreadsheet',
}

/** Whether a character can separate cells. */
export function isSeparator(text: string): boolean {
  return /^[\t !#-~]$/.test(text)
}
