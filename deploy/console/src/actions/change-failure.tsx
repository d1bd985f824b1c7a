/** Shows why a change failed, in the dialog of an action or in one of its own. */
import { ApiResponseError, UnreachableError } from '../api/client.ts'
import { refreshAll } from '../api/source.ts'
import { closeDialog, openDialog } from '../frame/dialog.tsx'
import { StatusMessage } from '../parts/basics.tsx'
import { Button } from '../parts/controls.tsx'
import { ErrorMessage } from '../parts/section.tsx'

/** The broker has responded, but has done less than was asked. The message says what happened. */
export class IncompleteChange extends Error {}

export type ChangeError = ApiResponseError | UnreachableError | IncompleteChange

const MAY_BE_WRITTEN = 'The change may have been written. Check before you repeat it.'
/** What to add to the errors of the API, whose hints are for programs. */
const ADVICE: Readonly<Record<string, string>> = {
  REQUEST_TIMED_OUT: MAY_BE_WRITTEN,
  NETWORK_EXCEPTION: MAY_BE_WRITTEN,
  VERSION_CONFLICT: 'It has changed since this dialog was opened. Close the dialog, and open it again.',
}

/** Rethrows an error that is a bug of the console. */
export function toChangeError(error: unknown): ChangeError {
  if (error instanceof ApiResponseError || error instanceof UnreachableError || error instanceof IncompleteChange)
    return error
  throw error
}

export function ChangeFailure({ error }: { readonly error: ChangeError }) {
  if (error instanceof IncompleteChange) return <StatusMessage tone="warn">{error.message}</StatusMessage>
  if (error instanceof ApiResponseError) {
    const { code, hint, details } = error.error
    const advice = details?.['written'] === 'no' && code !== 'VERSION_CONFLICT' ? undefined : ADVICE[code]
    return <ErrorMessage error={{ ...error.error, hint: advice ?? hint }} />
  }
  return <StatusMessage tone="bad">No response: the change may or may not be applied.</StatusMessage>
}

/** Applies a change that needs no input or confirmation. */
export async function applyAtOnce(title: string, change: Promise<unknown>): Promise<void> {
  const error = await change.then(() => null, toChangeError)
  if (error === null) return await refreshAll()
  openDialog(title, () => (
    <>
      <ChangeFailure error={error} />
      <div class="actions">
        <Button text="Close" onClick={closeDialog} />
      </div>
    </>
  ))
}
