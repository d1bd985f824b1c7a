/** The login form, shown if the cluster requires authentication. */
import type { ApiError } from '@stratalog/proto/http-api'
import { useState } from 'preact/hooks'
import { ApiResponseError, callApi } from '../api/client.ts'
import { session } from '../api/session.ts'
import { PageHead, StatusMessage } from '../parts/basics.tsx'
import { ErrorMessage } from '../parts/section.tsx'

export function Login() {
  const [error, setError] = useState<ApiError | null>(null)
  const [isSubmitting, setIsSubmitting] = useState(false)
  const logIn = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    const fields = new FormData(event.currentTarget as HTMLFormElement)
    setIsSubmitting(true)
    try {
      const login = { user: String(fields.get('user')), password: String(fields.get('password')) }
      await callApi('logIn', {}, login)
      reloadPage()
    } catch (cause) {
      if (cause instanceof ApiResponseError) setError(cause.error)
    } finally {
      setIsSubmitting(false)
    }
  }
  return (
    <div class="login">
      <PageHead title="Log in" />
      {session.value?.canLogIn === false ? (
        <StatusMessage tone="warn">
          This broker requires a login, but accepts passwords only over TLS or from its own host, and only if{' '}
          <code>sasl.enabled.mechanisms</code> has PLAIN.
        </StatusMessage>
      ) : (
        <form class="form" onSubmit={logIn}>
          <label for="user">User</label>
          <input id="user" name="user" type="text" autocomplete="username" required />
          <label for="password">Password</label>
          <input id="password" name="password" type="password" autocomplete="current-password" required />
          <span />
          <button type="submit" class="main" disabled={isSubmitting}>
            Log in
          </button>
        </form>
      )}
      <div role="status">{error !== null && <ErrorMessage error={error} />}</div>
    </div>
  )
}

export async function logOut(): Promise<void> {
  await callApi('logOut', {})
  reloadPage()
}

/** Reloads the page, so that no data of one user remains for the next. */
function reloadPage(): void {
  location.reload()
}
