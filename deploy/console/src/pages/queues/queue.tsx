/** The page of one group of a queue: job counts, and tabs for jobs by state, schedules, dead letters and controls. */
import type { LargestKeys, QueueControls, QueueState, QueueSummary } from '@stratalog/proto/http-api'
import { openAddBinding, openRateLimit, openRemoveBinding, rateLimitText } from '../../actions/control-actions.tsx'
import { continuingText, openPause, type QueueTarget } from '../../actions/queue-actions.tsx'
import { callApi } from '../../api/client.ts'
import { isRestricted, mayDoOnTopic } from '../../api/session.ts'
import { useSource } from '../../api/source.ts'
import { counted, integerText } from '../../format/numbers.ts'
import { printableText } from '../../format/printable-text.ts'
import { navigate, pageUrl, queuePageUrl, route, topicPageUrl } from '../../frame/router.ts'
import { Age, PageHead, SectionHead, StatusMessage } from '../../parts/basics.tsx'
import { ErrorMessage, Placeholder, Section } from '../../parts/section.tsx'
import { Table } from '../../parts/table.tsx'
import { DeadLetters, Jobs, Scheduled } from './job-tabs.tsx'

const COLUMNS = [{ name: 'Key pattern' }, { name: 'Headers' }, { name: <span class="sr">Remove</span> }]

const KEY_COLUMNS = [{ name: 'Largest keys' }, { name: 'Ready', kind: 'num' }, { name: 'Taken', kind: 'num' }] as const

/** Each tab's URL path, its label, and the field of `QueueState` that holds its count. */
const TABS = [
  ['', 'Ready', 'readyCount'],
  ['taken', 'Taken', 'takenCount'],
  ['retrying', 'Retrying', 'delayedCount'],
  ['scheduled', 'Scheduled', 'scheduledCount'],
  ['dead', 'Dead letters', 'deadCount'],
  ['controls', 'Controls', null],
] as const
/** The poll interval for the topic and the list of groups, which rarely change. */
const SLOW_POLL_INTERVAL_MS = 30_000

export function QueuePage({ queue, tab }: { readonly queue: string; readonly tab: string }) {
  const group = route.value.query.get('group') || queue
  const topicSource = useSource(
    `queue topic ${queue}`,
    () => callApi('describeTopic', { topic: queue }),
    SLOW_POLL_INTERVAL_MS,
  )
  const source = useSource(`queue ${queue} ${group}`, () => callApi('describeQueue', { queue, group }))
  const summary = useSource(
    'queue groups',
    () => callApi('listQueues', {}),
    SLOW_POLL_INTERVAL_MS,
  ).data.value?.queues.find((each) => each.queue === queue)
  const topic = topicSource.data.value
  const topicError = topicSource.error.value
  const state = source.data.value
  const target: QueueTarget = { queue, group, topic }
  const otherGroups = summary?.groups.flatMap((each) => (each.group === group ? [] : each.group)) ?? []
  return (
    <>
      <PageHead title={queue} breadcrumb={<a href={pageUrl(['queues'])}>Queues</a>}>
        {topic !== null && state !== null && <QueueSummaryLine state={state} summary={summary} />}
        <span class="grow" />
        <GroupSelector target={target} tab={tab} summary={summary} />
        {state !== null && mayDoOnTopic(topic, 'read') && (
          <button type="button" onClick={() => openPause(target, !state.controls.paused, otherGroups)}>
            {state.controls.paused ? 'Resume…' : 'Pause…'}
          </button>
        )}
      </PageHead>
      {topicError !== null && <ErrorMessage error={topicError} />}
      {topicError === null && topic === null && <Placeholder rows={8} />}
      {topicError === null && topic !== null && (
        <Section source={source} rows={8}>
          {(data) => (
            <>
              {data.controls.paused && (
                <StatusMessage tone="warn">
                  Paused: the workers of {group} receive no jobs. Jobs can still be put.{continuingText(otherGroups)}
                </StatusMessage>
              )}
              <Tabs state={data} tab={tab} />
              {tab === '' && data.largestKeys !== undefined && <LargestKeyTable {...data.largestKeys} />}
              <TabContent key={`${group} ${tab}`} target={target} state={data} tab={tab} />
            </>
          )}
        </Section>
      )}
    </>
  )
}

function LargestKeyTable({ keys, unreadCount }: LargestKeys) {
  return (
    <>
      {keys.length > 0 && (
        <Table label="Largest keys" columns={KEY_COLUMNS}>
          {keys.map(({ key, keyBase64, readyCount, takenCount }) => (
            <tr key={key ?? keyBase64}>
              <td class="name">{printableText(key ?? keyBase64 ?? 'no key')}</td>
              <td class="num">{integerText(readyCount)}</td>
              <td class="num">{integerText(takenCount)}</td>
            </tr>
          ))}
        </Table>
      )}
      {unreadCount > 0 && <p class="dim">The keys of {counted(unreadCount, 'ready job')} are not read yet.</p>}
    </>
  )
}

function QueueSummaryLine({
  state,
  summary,
}: {
  readonly state: QueueState
  readonly summary: QueueSummary | undefined
}) {
  const { queue, oldestAtMs, waitingWorkerCount, controls } = state
  return (
    <p class="sum facts">
      {oldestAtMs !== null && (
        <span>
          oldest job <Age atMs={oldestAtMs} />
        </span>
      )}
      <span>{counted(waitingWorkerCount, 'idle worker')}</span>
      {summary?.byKey && <span>ordered by key</span>}
      {summary?.fair && <span>fair order</span>}
      {summary?.priorities && <span>priorities</span>}
      {controls.rateLimit !== null && <span>rate-limited</span>}
      {controls.bindings.length > 0 && <span>{counted(controls.bindings.length, 'binding')}</span>}
      <a href={topicPageUrl(queue)}>Topic</a>
    </p>
  )
}

function GroupSelector({
  target: { queue, group },
  tab,
  summary,
}: {
  readonly target: QueueTarget
  readonly tab: string
  readonly summary: QueueSummary | undefined
}) {
  const groups = [...new Set([...(summary?.groups.map((each) => each.group) ?? []), group])]
  if (groups.length === 1 && group === queue) return null
  return (
    <label class="group-choice">
      Group{' '}
      <select value={group} onChange={(event) => navigate(queuePageUrl(queue, event.currentTarget.value, tab))}>
        {groups.map((name) => (
          <option key={name} value={name}>
            {name}
          </option>
        ))}
      </select>
    </label>
  )
}

function Tabs({ state, tab }: { readonly state: QueueState; readonly tab: string }) {
  return (
    <nav class="tabs wrapping" aria-label="Queue">
      {TABS.map(([path, name, field]) => {
        const count = field === null ? null : state[field]
        return (
          <a
            key={path}
            href={queuePageUrl(state.queue, state.group, path)}
            aria-current={path === tab ? 'page' : undefined}
          >
            {name}{' '}
            {count !== null && (
              <span class={path === 'dead' && count > 0 ? 'count warn' : 'count'}>{integerText(count)}</span>
            )}
          </a>
        )
      })}
    </nav>
  )
}

function TabContent({
  target,
  state,
  tab,
}: {
  readonly target: QueueTarget
  readonly state: QueueState
  readonly tab: string
}) {
  switch (tab) {
    case '':
      return <Jobs target={target} state="ready" />
    case 'taken':
      return <Jobs target={target} state="taken" />
    case 'retrying':
      return <Jobs target={target} state="delayed" />
    case 'scheduled':
      return <Scheduled target={target} />
    case 'dead':
      if (state.deadCount === null) {
        return <p class="empty">This queue has no dead-letter topic{isRestricted() && ' that is visible to you'}.</p>
      }
      return <DeadLetters target={target} count={state.deadCount} />
    case 'controls':
      return <Controls target={target} controls={state.controls} />
    default:
      return <p class="empty">There is no such page.</p>
  }
}

/** Shows a queue group's rate limit and its bindings: the key and header filters that select the group's jobs. */
function Controls({ target, controls }: { readonly target: QueueTarget; readonly controls: QueueControls }) {
  const { rateLimit, bindings } = controls
  const mayAlter = mayDoOnTopic(target.topic, 'read')
  return (
    <div class="controls">
      <SectionHead title="Rate limit">
        {mayAlter && (
          <button type="button" class="quiet" onClick={() => openRateLimit(target, rateLimit)}>
            Change rate limit…
          </button>
        )}
      </SectionHead>
      <p class="sum">
        {rateLimit === null ? 'None: jobs are delivered as fast as workers take them.' : rateLimitText(rateLimit)}
      </p>
      <SectionHead title="Bindings">
        {mayAlter && (
          <button type="button" class="quiet" onClick={() => openAddBinding(target, bindings.length)}>
            Add binding…
          </button>
        )}
      </SectionHead>
      <p class="sum">
        {bindings.length === 0
          ? 'None: the group receives all jobs.'
          : 'The group receives only the jobs that match at least one binding.'}
      </p>
      {bindings.length > 0 && (
        <Table label="Bindings" columns={COLUMNS}>
          {bindings.map((binding, index) => (
            <tr key={index}>
              <td>{binding.key ? <code>{printableText(binding.key)}</code> : <span class="dim">any</span>}</td>
              <td>
                {Object.keys(binding.headers ?? {}).length === 0 && <span class="dim">any</span>}
                {Object.entries(binding.headers ?? {}).map(([name, value]) => (
                  <div key={name}>
                    <code>{printableText(value === null ? name : `${name}=${value}`)}</code>
                  </div>
                ))}
              </td>
              <td class="num">
                {mayAlter && (
                  <button
                    type="button"
                    class="quiet"
                    onClick={() => openRemoveBinding(target, binding, bindings.length)}
                  >
                    Remove…
                  </button>
                )}
              </td>
            </tr>
          ))}
        </Table>
      )}
    </div>
  )
}
