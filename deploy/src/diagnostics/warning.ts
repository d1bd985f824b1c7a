/** A problem that is reported to the user while the command continues. */
import type { ErrorName } from '@stratalog/proto'
import type {
  BackupWarningCode,
  CommandErrorCode,
  CommandWarningCode,
  DataWarningCode,
  NoticeCode,
  OmissionCode,
} from '@stratalog/proto/diagnostic-codes'

/** An error's name marks a failure that the command outlives. */
export type WarningCode =
  BackupWarningCode | CommandWarningCode | DataWarningCode | NoticeCode | OmissionCode | CommandErrorCode | ErrorName

export interface Warning {
  readonly code: WarningCode
  readonly message: string
  /** The suggested action. */
  readonly hint: string
}
