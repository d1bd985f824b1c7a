/** Entry point of the web console, which renders pages from the JSON API of the broker that served it. */
import { effect } from '@preact/signals'
import { render } from 'preact'
import { ApiResponseError, callApi } from './api/client.ts'
import { outage, setProbe } from './api/connection.ts'
import { sessionError, setSession } from './api/session.ts'
import { refreshAll } from './api/source.ts'
import { Frame } from './frame/frame.tsx'
import { startRouter } from './frame/router.ts'
import { listenToKeys } from './frame/shortcuts.ts'

async function readSession(): Promise<void> {
  try {
    setSession(await callApi('describeSession', {}))
  } catch (error) {
    if (error instanceof ApiResponseError) sessionError.value = error.error
  }
}

startRouter()
listenToKeys()
// While the broker is unreachable, this request is repeated to detect when it is back.
setProbe(readSession)
effect(() => {
  if (outage.value === null) void refreshAll()
})
// The user or the permissions may have changed while the page was hidden.
document.addEventListener('visibilitychange', () => document.hidden || void readSession())
void readSession()
render(<Frame />, document.getElementById('console')!)
