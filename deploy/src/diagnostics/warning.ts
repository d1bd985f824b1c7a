/** A problem that is reported to the user while the command continues. */

export interface Warning {
  readonly code: string
  readonly message: string
  /** The suggested action. */
  readonly hint: string
}
