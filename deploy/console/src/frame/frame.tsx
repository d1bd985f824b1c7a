/** The layout around every page: the navigation bar, a notice while the broker is unreachable, and the footer. */
import type { Signal } from '@preact/signals'
import { formatDuration } from '@stratalog/proto/duration'
import type { ApiError, Cluster } from '@stratalog/proto/http-api'
import { useEffect, useState } from 'preact/hooks'
import { applyAtOnce } from '../actions/change-failure.tsx'
import { ApiResponseError, callApi } from '../api/client.ts'
import { useCluster } from '../api/cluster.ts'
import { now, outage, retryNow } from '../api/connection.ts'
import { reloadAllTabs, session, sessionError } from '../api/session.ts'
import { counted } from '../format/numbers.ts'
import { timeWithSecondsText } from '../format/times.ts'
import { joined, PageHead, SeverityMark, StatusMessage, tabLinks } from '../parts/basics.tsx'
import { QuietButton, Select } from '../parts/controls.tsx'
import { ErrorMessage } from '../parts/section.tsx'
import { DialogHost } from './dialog.tsx'
import { openShortcutList } from './key-list.tsx'
import { Page, titleOf } from './page.tsx'
import { PAGES } from './pages.ts'
import { openPalette } from './palette.tsx'
import { singleKeyShortcuts, theme, zone } from './preferences.ts'
import { pageUrl, route } from './router.ts'

export function Frame() {
  const currentSession = session.value
  return (
    <>
      <a class="skip" href="#main">
        Skip to the page
      </a>
      {currentSession === null || currentSession.mustLogIn ? (
        <AnonymousLayout />
      ) : (
        <>
          <MainLayout />
          <DialogHost />
        </>
      )}
    </>
  )
}

/** The layout before the user is known. */
function AnonymousLayout() {
  return (
    <>
      <header class="bar">
        <Brand name="Stratalog" />
      </header>
      <OutageNotice cluster={null} />
      <main id="main">
        {sessionError.value !== null && <ErrorMessage error={sessionError.value} />}
        {session.value !== null && <Login />}
      </main>
    </>
  )
}

function MainLayout() {
  const { data } = useCluster()
  const cluster = data.value
  const { path } = route.value
  const problemCount = cluster?.problems.length ?? 0
  useEffect(() => {
    document.title = `${titleOf(path)}${problemCount === 0 ? '' : ` (${counted(problemCount, 'problem')})`}`
  }, [path, problemCount])
  return (
    <>
      <NavigationBar cluster={cluster} />
      <OutageNotice cluster={cluster} />
      <main id="main" class={outage.value === null ? '' : 'stale'}>
        <Page path={path} />
      </main>
      <Footer cluster={cluster} />
    </>
  )
}

function Brand({ name }: { readonly name: string }) {
  return (
    <a href={pageUrl([])} class="brand">
      <svg width="18" height="16" aria-hidden="true">
        <rect y="1" width="18" height="3" />
        <rect y="6.5" width="13" height="3" />
        <rect y="12" width="16" height="3" />
      </svg>
      {name}
    </a>
  )
}

function NavigationBar({ cluster }: { readonly cluster: Cluster | null }) {
  const [page = ''] = route.value.path
  const problems = cluster?.problems ?? []
  const isUrgent = problems.some(({ severity }) => severity === 'urgent')
  return (
    <header class="bar">
      <Brand name={cluster?.name || 'Stratalog'} />
      <nav aria-label="Pages">{tabLinks(PAGES.map(({ path, name }) => [name, pageUrl([path]), path === page]))}</nav>
      <span class="grow" />
      {problems.length > 0 && page !== '' && (
        <a href={pageUrl([])} class={isUrgent ? 'alarm bad' : 'alarm'}>
          <SeverityMark tone={isUrgent ? 'bad' : 'warn'} />
          {counted(problems.length, 'problem')}
        </a>
      )}
      <button type="button" class="goto" onClick={openPalette}>
        Go to <kbd>Ctrl K</kbd>
      </button>
    </header>
  )
}

/** Warns that the page is stale, and links to the consoles of other brokers. */
function OutageNotice({ cluster }: { readonly cluster: Cluster | null }) {
  const currentOutage = outage.value
  const others = (cluster?.brokers ?? []).filter(
    ({ brokerId, host, state }) => brokerId !== cluster?.brokerId && host !== null && state !== 'unreachable',
  )
  return (
    <div class="notice" role="status">
      {currentOutage !== null && (
        <p>
          <SeverityMark tone="warn" />
          This broker does not respond
          {cluster !== null &&
            `. The page shows the state as of ${timeWithSecondsText(currentOutage.sinceMs, zone.value)}`}
          {`. Next try ${currentOutage.nextTryAtMs > now() ? `in ${formatDuration(Math.ceil((currentOutage.nextTryAtMs - now()) / 1000) * 1000)}` : 'now'}. `}
          <QuietButton text="Try now" onClick={retryNow} />
          {others.length > 0 && ' Or open the console of '}
          {joined(others.slice(0, 3).map(consoleLink))}
        </p>
      )}
    </div>
  )
}

function consoleLink({ brokerId, host, port }: Cluster['brokers'][number]) {
  return <a href={`${location.protocol}//${host?.includes(':') ? `[${host}]` : host}:${port}/`}>broker {brokerId}</a>
}

const THEMES = [['auto', 'system'], 'light', 'dark'] as const
const ZONES = ['UTC', ['local', 'local time']] as const

function Footer({ cluster }: { readonly cluster: Cluster | null }) {
  const user = session.value?.user ?? null
  return (
    <footer>
      <span>
        {cluster !== null && `Stratalog ${cluster.version}, broker ${cluster.brokerId}`}
        {outage.value !== null && ', not connected'}
      </span>
      {session.value?.isReadOnly && <span>Read-only</span>}
      {user !== null && (
        <span>
          {user} <QuietButton text="Log out" onClick={logOut} />
        </span>
      )}
      <label for="zone">
        Times in <Select id="zone" choices={ZONES} value={zone.value} onChoose={setterOf(zone)} />
      </label>
      <label for="theme">
        Theme <Select id="theme" choices={THEMES} value={theme.value} onChoose={setterOf(theme)} />
      </label>
      <button type="button" class="quiet" onClick={openShortcutList}>
        Shortcuts {singleKeyShortcuts.value === 'on' && <kbd>?</kbd>}
      </button>
    </footer>
  )
}

/** The login form, shown if the cluster requires authentication. */
function Login() {
  const [error, setError] = useState<ApiError | null>(null)
  const [isSubmitting, setIsSubmitting] = useState(false)
  const logIn = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    const fields = new FormData(event.currentTarget as HTMLFormElement)
    setIsSubmitting(true)
    try {
      const login = { user: String(fields.get('user')), password: String(fields.get('password')) }
      await callApi('logIn', {}, login)
      reloadAllTabs()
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

function logOut(): Promise<void> {
  return applyAtOnce('You may still be logged in', callApi('logOut', {}).then(reloadAllTabs))
}

function setterOf<Value>(preference: Signal<Value>): (value: Value) => void {
  return (value) => {
    preference.value = value
  }
}
