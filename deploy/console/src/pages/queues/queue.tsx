/** The page of one group of a queue: job counts, and tabs for jobs by state, schedules, dead letters and controls. */
import type { Binding, LargestKeys, QueueControls, QueueState, QueueSummary } from '@stratalog/proto/http-api'
import { openAddBinding, openRateLimit, openRemoveBinding, rateLimitText } from '../../actions/control-actions.tsx'
import { continuingText, openPause, type QueueTarget } from '../../actions/queue-actions.tsx'
import { isRestricted, mayDoOnTopic } from '../../api/session.ts'
import { useApi } from '../../api/source.ts'
import { counted, integerText } from '../../format/numbers.ts'
import { printableText } from '../../format/printable-text.ts'
import { navigate, pageUrl, queuePageUrl, route, topicPageUrl } from '../../frame/router.ts'
import { Age, PageHead, SectionHead, StatusMessage, tabLinks } from '../../parts/basics.tsx'
import { Button, QuietButton, Select } from '../../parts/controls.tsx'
import { ErrorMessage, Placeholder, Section } from '../../parts/section.tsx'
import { column, hidden, Table, type TableColumn } from '../../parts/table.tsx'
import { DeadLetters, Jobs, Scheduled } from './job-tabs.tsx'

const KEY_COLUMNS: readonly TableColumn<LargestKeys['keys'][number]>[] = [
  column('Largest keys', 'name', ({ key, keyBase64 }) => printableText(key ?? keyBase64 ?? 'no key')),
  column('Ready', 'num', ({ readyCount }) => integerText(readyCount)),
  column('Taken', 'num', ({ takenCount }) => integerText(takenCount)),
]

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
  const topicSource = useApi('describeTopic', { topic: queue }, SLOW_POLL_INTERVAL_MS)
  const source = useApi('describeQueue', { queue, group })
  const summary = useApi('listQueues', {}, SLOW_POLL_INTERVAL_MS).data.value?.queues.find(
    (each) => each.queue === queue,
  )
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
          <Button
            text={state.controls.paused ? 'Resume…' : 'Pause…'}
            onClick={() => openPause(target, !state.controls.paused, otherGroups)}
          />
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
      {keys.length > 0 && <Table label="Largest keys" columns={KEY_COLUMNS} items={keys} />}
      {unreadCount > 0 && <p class="dim">The keys of {counted(unreadCount, 'ready job')} are not read yet.</p>}
    </>
  )
}

/** What the parts of a queue's page receive. */
interface PartProps {
  readonly target: QueueTarget
  readonly state: QueueState
  readonly summary: QueueSummary | undefined
  readonly tab: string
}

function QueueSummaryLine({ state, summary }: Pick<PartProps, 'state' | 'summary'>) {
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

function GroupSelector({ target: { queue, group }, tab, summary }: Omit<PartProps, 'state'>) {
  const groups = [...new Set([...(summary?.groups.map((each) => each.group) ?? []), group])]
  if (groups.length === 1 && group === queue) return null
  const open = (name: string) => navigate(queuePageUrl(queue, name, tab))
  return (
    <label class="group-choice" for="queue-group">
      Group <Select id="queue-group" choices={groups} value={group} onChoose={open} />
    </label>
  )
}

function Tabs({ state, tab }: Pick<PartProps, 'state' | 'tab'>) {
  const tabs = TABS.map(([path, name, field]) => {
    const count = field === null ? null : state[field]
    const badge = count !== null && (
      <span class={path === 'dead' && count > 0 ? 'count warn' : 'count'}>{integerText(count)}</span>
    )
    return [[`${name} `, badge], queuePageUrl(state.queue, state.group, path), path === tab] as const
  })
  return (
    <nav class="tabs wrapping" aria-label="Queue">
      {tabLinks(tabs)}
    </nav>
  )
}

function TabContent({ target, state, tab }: Omit<PartProps, 'summary'>) {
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
  const remove = (binding: Binding) => () => openRemoveBinding(target, binding, bindings.length)
  const columns: readonly TableColumn<Binding>[] = [
    column('Key pattern', '', ({ key }) => (key ? <code>{printableText(key)}</code> : <span class="dim">any</span>)),
    column('Headers', '', ({ headers = {} }) => headerConditions(headers)),
    column(hidden('Remove'), 'num', (binding) => mayAlter && <QuietButton text="Remove…" onClick={remove(binding)} />),
  ]
  return (
    <div class="controls">
      <SectionHead title="Rate limit">
        {mayAlter && <QuietButton text="Change rate limit…" onClick={() => openRateLimit(target, rateLimit)} />}
      </SectionHead>
      <p class="sum">
        {rateLimit === null ? 'None: jobs are delivered as fast as workers take them.' : rateLimitText(rateLimit)}
      </p>
      <SectionHead title="Bindings">
        {mayAlter && <QuietButton text="Add binding…" onClick={() => openAddBinding(target, bindings.length)} />}
      </SectionHead>
      <p class="sum">
        {bindings.length === 0
          ? 'None: the group receives all jobs.'
          : 'The group receives only the jobs that match at least one binding.'}
      </p>
      {bindings.length > 0 && <Table label="Bindings" columns={columns} items={bindings} />}
    </div>
  )
}

function headerConditions(headers: NonNullable<Binding['headers']>) {
  if (Object.keys(headers).length === 0) return <span class="dim">any</span>
  return Object.entries(headers).map(([name, value]) => (
    <div key={name}>
      <code>{printableText(value === null ? name : `${name}=${value}`)}</code>
    </div>
  ))
}
