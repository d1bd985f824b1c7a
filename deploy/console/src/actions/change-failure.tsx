/** Shows why a change failed, in the dialog of an action or in one of its own. */
import { ApiResponseError, UnreachableError } from '../api/client.ts'
import { refreshAll } from '../api/source.ts'
import { closeDialog, openDialog } from '../frame/dialog.tsx'
import { StatusMessage } from '../parts/basics.tsx'
import { ErrorMessage } from '../parts/section.tsx'

export type ChangeError = ApiResponseError | UnreachableError

/** Rethrows an error that is a bug of the console. */
export function toChangeError(error: unknown): ChangeError {
  if (error instanceof ApiResponseError || error instanceof UnreachableError) return error
  throw error
}

export function ChangeFailure({ error }: { readonly error: ChangeError }) {
  if (error instanceof ApiResponseError) return <ErrorMessage error={error.error} />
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
        <button type="button" onClick={closeDialog}>
          Close
        </button>
      </div>
    </>
  ))
}
